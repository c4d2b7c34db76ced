# Python::Module for another system, from the headers of this machine's Python (HILLSWEEP_PYTHON_HEADERS). The
# stable ABI is the same everywhere but for the few facts in pyconfig.h.
set(folder ${CMAKE_BINARY_DIR}/python-headers)
if(NOT EXISTS ${HILLSWEEP_PYTHON_HEADERS}/Python.h)
    message(FATAL_ERROR "The headers of Python 3.15 are missing: run deploy/install-deps")
endif()
file(COPY ${HILLSWEEP_PYTHON_HEADERS}/ DESTINATION ${folder} PATTERN pyconfig.h EXCLUDE)
configure_file(${CMAKE_CURRENT_LIST_DIR}/pyconfig.h ${folder}/pyconfig.h COPYONLY)
add_library(Python::Module INTERFACE IMPORTED)
target_include_directories(Python::Module INTERFACE ${folder})

if(APPLE)
    target_link_options(Python::Module INTERFACE LINKER:-undefined,dynamic_lookup)
    set(CMAKE_SHARED_LIBRARY_RUNTIME_C_FLAG -Wl,-rpath,) # CMake asks the host whether @rpath exists
    # zig cannot link a bundle. Python loads a dynamic library just as well.
    set(CMAKE_SHARED_MODULE_CREATE_C_FLAGS "-shared -install_name @rpath/_core.abi3.so")
elseif(WIN32) # an import library for python3.dll, with every name that the public headers declare
    set(exports "LIBRARY python3.dll\nEXPORTS\n")
    file(GLOB headers ${folder}/*.h)
    foreach(header ${headers})
        file(READ ${header} text)
        string(REGEX REPLACE "_Py_NO_RETURN|[][;]" " " text "${text}")
        string(REGEX MATCHALL "PyAPI_(FUNC|DATA)\\([^)]*\\)[ \n*]*_?Py[A-Za-z0-9_]+" declarations "${text}")
        list(TRANSFORM declarations REPLACE ".*\\)[ \n*]*" "")
        list(APPEND names ${declarations})
    endforeach()
    list(REMOVE_DUPLICATES names)
    list(JOIN names "\n" names)
    file(WRITE ${folder}/python3.def "${exports}${names}\n")
    execute_process(COMMAND ${CMAKE_DLLTOOL} -m i386:x86-64 -d ${folder}/python3.def -l ${folder}/python3.lib
                    COMMAND_ERROR_IS_FATAL ANY)
    target_link_libraries(Python::Module INTERFACE ${folder}/python3.lib)
endif()
