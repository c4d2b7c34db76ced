# Compiles for HILLSWEEP_TARGET with `zig cc`, which is clang with the headers and import libraries of each system.
# HILLSWEEP_ZIG is the path of zig.
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES HILLSWEEP_TARGET HILLSWEEP_ZIG HILLSWEEP_WRAPPERS)
set(linux-x86_64 Linux x86_64 x86_64-linux-gnu.2.28)
set(linux-aarch64 Linux aarch64 aarch64-linux-gnu.2.28)
set(windows-x86_64 Windows AMD64 x86_64-windows-gnu)
set(macos-arm64 Darwin arm64 aarch64-macos.11.0)
list(GET ${HILLSWEEP_TARGET} 0 CMAKE_SYSTEM_NAME)
list(GET ${HILLSWEEP_TARGET} 1 CMAKE_SYSTEM_PROCESSOR)
list(GET ${HILLSWEEP_TARGET} 2 triple)

# CMake and ccache want each tool as one file.
if(NOT HILLSWEEP_WRAPPERS)
    set(HILLSWEEP_WRAPPERS ${CMAKE_BINARY_DIR}/tools)
endif()
function(wrap_tool variable name)
    set(file ${HILLSWEEP_WRAPPERS}/${name})
    list(JOIN ARGN " " options)
    file(CONFIGURE OUTPUT ${file} CONTENT "#!/bin/sh\nexec '@HILLSWEEP_ZIG@' @name@ @options@ \"$@\"\n" @ONLY)
    file(CHMOD ${file} PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
    set(${variable} ${file} CACHE FILEPATH "" FORCE)
endfunction()
wrap_tool(CMAKE_C_COMPILER cc -target ${triple} -mcpu=baseline -g0)
wrap_tool(CMAKE_CXX_COMPILER c++ -target ${triple} -mcpu=baseline -g0 -s) # without -s, zig builds libc++ twice
wrap_tool(CMAKE_AR ar)
wrap_tool(CMAKE_RANLIB ranlib)
wrap_tool(CMAKE_DLLTOOL dlltool)

# zig replaces -O3 by -O2 unless it is passed on to clang. It also keeps frame pointers, which cost the
# kernels one of x86's few registers.
set(CMAKE_C_FLAGS_RELEASE "-O3 -Xclang -O3")
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    string(APPEND CMAKE_C_FLAGS_RELEASE " -fomit-frame-pointer")
endif()

# macOS has iconv in a library of its own. zig has no import library for that one, so libiconv.tbd describes it.
if(CMAKE_SYSTEM_NAME STREQUAL Darwin)
    set(CMAKE_C_STANDARD_LINK_DIRECTORIES ${CMAKE_CURRENT_LIST_DIR})
endif()

# zig's linker strips, and writes no dependency files.
set(CMAKE_EXE_LINKER_FLAGS_INIT -s)
set(CMAKE_MODULE_LINKER_FLAGS_INIT -s)
set(CMAKE_SHARED_LINKER_FLAGS_INIT -s)
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
set(CMAKE_INSTALL_NAME_TOOL false CACHE FILEPATH "Never needed, but CMake insists on one")
