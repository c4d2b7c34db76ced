# worker_lib is everything but main.c, so that tests link it.
file(GLOB_RECURSE WORKER_SOURCES CONFIGURE_DEPENDS *.c)
set(other_system windows)
if(WIN32)
    set(other_system linux)
endif()
list(FILTER WORKER_SOURCES EXCLUDE REGEX "worker/(main|host/${other_system}/[^/]*)\\.c$")
add_library(worker_lib STATIC ${WORKER_SOURCES})
target_link_libraries(worker_lib PUBLIC reference common_net Threads::Threads)

add_executable(hillsweep-worker main.c)
target_link_libraries(hillsweep-worker PRIVATE worker_lib)
# A worker is copied to machines that may lack GSL (deploy/ssh, HTCondor).
set_target_properties(hillsweep-worker PROPERTIES PREFERS_STATIC_GSL TRUE)

if(WIN32)
    target_link_libraries(worker_lib PRIVATE api-ms-win-core-synch-l1-2-0)
else()
    target_link_libraries(worker_lib PRIVATE rt) # has the timers before glibc 2.34
endif()
if(LINUX AND HILLSWEEP_STATIC_WORKER)
    set_source_files_properties(host/linux/process.c PROPERTIES COMPILE_DEFINITIONS HILLSWEEP_STATIC_WORKER)
    target_link_options(hillsweep-worker PRIVATE -static-pie -s -T${CMAKE_CURRENT_SOURCE_DIR}/host/linux/static.ld)
endif()
