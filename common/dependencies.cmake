# Finds the libraries of the programs and what the tests need. One message names all that is missing.
set(missing "")
set(report "")

# find_module(PREFIX PACKAGE MODULE...) defines the target PkgConfig::PREFIX. PACKAGE is Debian's.
macro(find_module prefix package)
    pkg_check_modules(${prefix} QUIET IMPORTED_TARGET ${ARGN})
    if(NOT ${prefix}_FOUND)
        string(APPEND missing "  ${ARGV2} (package ${package})\n")
    endif()
endmacro()

# pkg-config may describe libraries that this compiler cannot use. conda's, for example, ignores /usr/include.
function(check_libraries_are_usable result)
    include(CheckCSourceCompiles)
    set(CMAKE_REQUIRED_INCLUDES ${CAIRO_INCLUDE_DIRS} ${NETCDF_INCLUDE_DIRS})
    set(CMAKE_REQUIRED_LIBRARIES PkgConfig::ZMQ PkgConfig::GSL PkgConfig::CJSON PkgConfig::UV PkgConfig::SQLITE)
    check_c_source_compiles([[
#include <cJSON.h>
#include <cairo.h>
#include <gsl/gsl_version.h>
#include <netcdf.h>
#include <sqlite3.h>
#include <uv.h>
#include <zmq.h>
int main(void) { return !cJSON_Version() + !gsl_version + !sqlite3_libversion() + !uv_version() + zmq_errno(); }
]] ${result})
endfunction()

# Sets result to a line for each module that the tests import and this interpreter lacks.
function(list_missing_modules result python)
    execute_process(COMMAND ${python} -c [[
import importlib.util, sys
assert sys.hexversion >= 0x030F0000
for name in sys.argv[1:]:
    if not importlib.util.find_spec(name):
        print(f"  the Python module {name}")
]] jsonschema libsbml matplotlib netCDF4 numpy pandas pyte scipy sympy xarray yaml zmq
        OUTPUT_VARIABLE lines RESULT_VARIABLE failed ERROR_QUIET)
    if(failed)
        set(lines "  Python 3.15 or later\n")
    endif()
    set(${result} "${lines}" PARENT_SCOPE)
endfunction()

find_package(PkgConfig)
if(NOT PKG_CONFIG_FOUND)
    set(missing "  pkg-config (package pkgconf)\n")
endif()
# CMake orders the -isystem flags of a cached answer differently, which would compile much of the tree again.
unset(ZMQ_FOUND CACHE)
if(NOT HILLSWEEP_LIBRARY_SOURCES)
    find_module(ZMQ libzmq3-dev libzmq>=4.3.3)
    find_module(GSL libgsl-dev gsl)
    find_module(CJSON libcjson-dev libcjson>=1.7.13)
    find_module(UV libuv1-dev libuv)
    find_module(SQLITE libsqlite3-dev sqlite3)
    find_library(GSL_ARCHIVE libgsl.a HINTS ${GSL_LIBRARY_DIRS})
    find_library(GSL_CBLAS_ARCHIVE libgslcblas.a HINTS ${GSL_LIBRARY_DIRS})
endif()
find_module(CAIRO libcairo2-dev cairo cairo-pdf cairo-svg)
find_module(NETCDF libnetcdf-dev netcdf)
if(HILLSWEEP_PROGRAMS STREQUAL AUTO)
    include(CheckSymbolExists)
    check_symbol_exists(__GLIBC__ stdlib.h HAS_GLIBC)
    if(NOT HAS_GLIBC)
        string(APPEND missing "  Linux with the GNU C library\n")
    endif()
    if(NOT missing AND NOT HILLSWEEP_LIBRARY_SOURCES)
        check_libraries_are_usable(HAS_USABLE_LIBRARIES)
        if(NOT HAS_USABLE_LIBRARIES)
            string(APPEND missing "  a compiler that can use the system's libraries, such as that of deploy/install-deps\n")
        endif()
    endif()
endif()
if(missing)
    set(report "The programs need:\n${missing}")
endif()

if(HILLSWEEP_TESTS)
    set(missing "")
    find_module(CMOCKA libcmocka-dev cmocka)
    if(NOT Python_Development.Module_FOUND AND NOT CMAKE_CROSSCOMPILING)
        string(APPEND missing "  the headers of Python 3.15 or later\n")
    endif()
    # deploy/install-deps puts the tests' modules into a virtual environment in its cache.
    find_program(HILLSWEEP_TEST_PYTHON python3 DOC "The interpreter that runs the tests"
                 HINTS $ENV{XDG_CACHE_HOME}/hillsweep/python/bin $ENV{HOME}/.cache/hillsweep/python/bin)
    list_missing_modules(lines ${HILLSWEEP_TEST_PYTHON})
    if(lines)
        string(APPEND missing "${lines}")
        unset(HILLSWEEP_TEST_PYTHON CACHE)
    endif()
    if(missing)
        string(APPEND report "The tests, which -D HILLSWEEP_TESTS=OFF omits, need:\n${missing}")
    endif()
endif()

if(report AND HILLSWEEP_PROGRAMS STREQUAL AUTO)
    message(STATUS "The programs are left out. ${report}")
    set(HILLSWEEP_PROGRAMS OFF)
elseif(report)
    message(FATAL_ERROR "Dependencies are missing.\n${report}"
                        "The packages are Debian's. deploy/install-deps --test installs everything.")
endif()
