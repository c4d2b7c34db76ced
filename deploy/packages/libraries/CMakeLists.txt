# See libraries.cmake. Only libuv is built by its own CMake files. The others need Autotools, or, like ZeroMQ, detect
# features by running programs, and silently omit those features in a cross build.
set(sources ${HILLSWEEP_LIBRARY_SOURCES})
set(generated ${CMAKE_CURRENT_BINARY_DIR})
set(CMAKE_C_FLAGS_RELEASE -O2)
set(CMAKE_CXX_FLAGS_RELEASE -O2)
add_compile_options(-w -fno-strict-aliasing -ffp-contract=off)

# --- libuv ---

set(LIBUV_BUILD_SHARED OFF CACHE BOOL "")
add_subdirectory(${sources}/libuv1 libuv)
add_library(PkgConfig::UV ALIAS uv_a)

# --- libsodium, for ZeroMQ's encryption ---

set(folder ${sources}/libsodium/src/libsodium)
file(GLOB_RECURSE files ${folder}/*.c)
add_library(bundled_sodium STATIC ${files})
file(COPY ${sources}/libsodium/builds/msvc/version.h DESTINATION include/sodium)
target_include_directories(bundled_sodium PUBLIC ${folder}/include ${folder}/include/sodium ${generated}/include
                           PRIVATE ${generated}/include/sodium)
target_compile_options(bundled_sodium PRIVATE -fwrapv)
target_compile_definitions(bundled_sodium PUBLIC SODIUM_STATIC
    PRIVATE CONFIGURED=1 NATIVE_LITTLE_ENDIAN HAVE_TI_MODE HAVE_INLINE_ASM HAVE_C_VARARRAYS HAVE_ATOMIC_OPS)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    target_compile_definitions(bundled_sodium PRIVATE HAVE_CPUID HAVE_MMINTRIN_H HAVE_EMMINTRIN_H)
    # Salsa20 encrypts all results. Its AVX2 variant is selected at run time.
    set(avx2 ${folder}/crypto_stream/salsa20/xmm6int/salsa20_xmm6int-avx2.c)
    set_property(SOURCE ${avx2} PROPERTY COMPILE_OPTIONS -mavx2)
    set_property(SOURCE ${avx2} ${folder}/crypto_stream/salsa20/stream_salsa20.c ${folder}/sodium/runtime.c
        PROPERTY COMPILE_DEFINITIONS HAVE_TMMINTRIN_H HAVE_SMMINTRIN_H HAVE_AVXINTRIN_H HAVE_AVX2INTRIN_H HAVE_AVX_ASM)
endif()
if(LINUX)
    target_compile_definitions(bundled_sodium PRIVATE _GNU_SOURCE HAVE_PTHREAD HAVE_WEAK_SYMBOLS HAVE_EXPLICIT_BZERO
        HAVE_SYS_RANDOM_H HAVE_GETRANDOM HAVE_SYS_MMAN_H HAVE_MMAP HAVE_MPROTECT HAVE_MLOCK HAVE_MADVISE)
endif()

# --- ZeroMQ, without the transports and mechanisms that need further libraries ---

set(folder ${sources}/zeromq3)
set(features ZMQ_HAVE_CURVE ZMQ_USE_LIBSODIUM ZMQ_HAVE_NOEXCEPT HAVE_STRNLEN)
if(WIN32)
    list(APPEND features ZMQ_HAVE_WINDOWS ZMQ_USE_CV_IMPL_WIN32API ZMQ_IOTHREAD_POLLER_USE_SELECT ZMQ_POLL_BASED_ON_SELECT)
else()
    list(APPEND features ZMQ_USE_CV_IMPL_PTHREADS ZMQ_POLL_BASED_ON_POLL
         ZMQ_IOTHREAD_POLLER_USE_EPOLL ZMQ_IOTHREAD_POLLER_USE_EPOLL_CLOEXEC
         HAVE_ACCEPT4 HAVE_CLOCK_GETTIME HAVE_FORK HAVE_IF_NAMETOINDEX HAVE_MKDTEMP HAVE_POSIX_MEMALIGN
         ZMQ_HAVE_EVENTFD ZMQ_HAVE_EVENTFD_CLOEXEC ZMQ_HAVE_O_CLOEXEC ZMQ_HAVE_SOCK_CLOEXEC ZMQ_HAVE_UIO
         ZMQ_HAVE_IFADDRS ZMQ_HAVE_IPC ZMQ_HAVE_STRUCT_SOCKADDR_UN ZMQ_HAVE_SO_PEERCRED ZMQ_HAVE_PTHREAD_SETNAME_2
         ZMQ_HAVE_SO_KEEPALIVE ZMQ_HAVE_TCP_KEEPCNT ZMQ_HAVE_TCP_KEEPIDLE ZMQ_HAVE_TCP_KEEPINTVL)
    include(CheckSymbolExists)
    check_symbol_exists(strlcpy string.h ZMQ_HAVE_STRLCPY)
endif()
foreach(feature ${features})
    set(${feature} 1)
endforeach()
set(ZMQ_CACHELINE_SIZE 64)
configure_file(${folder}/builds/cmake/platform.hpp.in zmq/platform.hpp)
file(GLOB files ${folder}/src/*.cpp)
list(FILTER files EXCLUDE REGEX "/wss?_[^/]*$")
add_library(bundled_zmq STATIC ${files})
set_target_properties(bundled_zmq PROPERTIES CXX_STANDARD 11 UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 16)
target_include_directories(bundled_zmq PUBLIC ${folder}/include PRIVATE ${generated}/zmq)
target_compile_definitions(bundled_zmq PUBLIC ZMQ_STATIC)
target_link_libraries(bundled_zmq PRIVATE bundled_sodium Threads::Threads "$<$<PLATFORM_ID:Windows>:ws2_32;iphlpapi>")
add_library(PkgConfig::ZMQ ALIAS bundled_zmq)

# --- GSL: the modules that common/solver/reference needs ---

set(folder ${sources}/gsl)
file(GLOB headers ${folder}/gsl_*.h ${folder}/*/gsl_*.h)
file(COPY ${headers} DESTINATION include/gsl)
file(READ ${folder}/config.h.in config)
set(features "C99_INLINE|INLINE|COMPLEX_H|EXIT_[A-Z_]+|IEEE_[A-Z]+|DECL_(A[A-Z]+H|EXPM1|FREXP|HYPOT|IS[A-Z]+|LDEXP|LOG1P)")
string(REGEX REPLACE "#undef (HAVE_(${features}))\n" "#define \\1 1\n" config "${config}")
file(CONFIGURE OUTPUT gsl/config.h CONTENT "${config}" @ONLY)
add_library(bundled_gsl STATIC)
foreach(module blas block cblas complex eigen err interpolation linalg matrix min ode-initval2 permutation poly roots
               sys vector)
    file(STRINGS ${folder}/${module}/Makefile.am line REGEX "_la_SOURCES")
    string(REGEX MATCHALL "[A-Za-z0-9_]+\\.c" files "${line}")
    list(TRANSFORM files PREPEND ${folder}/${module}/)
    target_sources(bundled_gsl PRIVATE ${files})
endforeach()
target_include_directories(bundled_gsl PRIVATE ${generated}/gsl ${generated}/include ${folder})
add_library(PkgConfig::GSL ALIAS bundled_gsl)

# --- cJSON and SQLite, which the worker does not link ---

add_library(bundled_cjson STATIC ${sources}/cjson/cJSON.c)
target_include_directories(bundled_cjson INTERFACE ${sources}/cjson)
add_library(PkgConfig::CJSON ALIAS bundled_cjson)

add_library(bundled_sqlite STATIC ${sources}/sqlite3/sqlite3.c)
target_include_directories(bundled_sqlite INTERFACE ${sources}/sqlite3)
target_compile_options(bundled_sqlite PRIVATE -Os)
target_compile_definitions(bundled_sqlite PRIVATE SQLITE_OMIT_LOAD_EXTENSION HAVE_FDATASYNC HAVE_USLEEP)
add_library(PkgConfig::SQLITE ALIAS bundled_sqlite)
