# The system layer (system.h): sets SYSTEM_SOURCES, and what every target needs on this system.
set(layer ${CMAKE_CURRENT_LIST_DIR})
set(SYSTEM_SOURCES ${layer}/posix.c)

if(WIN32)
    # MSVC has no vector extensions, and gcc does not align the stack for AVX.
    if(NOT MINGW OR NOT CMAKE_C_COMPILER_ID STREQUAL Clang)
        message(FATAL_ERROR "On Windows, hillsweep needs clang for MinGW-w64 (llvm-mingw, or MSYS2's CLANG64). "
                            "Set CC to it and CMAKE_GENERATOR to Ninja, or install a wheel.")
    endif()
    set(SYSTEM_SOURCES ${layer}/windows/libc.c ${layer}/windows/system.c)
    target_include_directories(house INTERFACE ${layer}/windows)
    target_compile_options(house INTERFACE -include${layer}/windows/libc.h)
    target_compile_definitions(house INTERFACE
        _FILE_OFFSET_BITS=64 __USE_MINGW_ANSI_STDIO=1 WIN32_LEAN_AND_MEAN NOGDI)
    target_link_libraries(house INTERFACE bcrypt ws2_32 -Wl,-Bstatic pthread -Wl,-Bdynamic)
elseif(APPLE)
    target_compile_options(house INTERFACE -include${layer}/macos/libc.h)
    target_link_libraries(house INTERFACE iconv)
endif()
