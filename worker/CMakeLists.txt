# worker_lib is everything but main.c, so that tests link it.
file(GLOB_RECURSE WORKER_SOURCES CONFIGURE_DEPENDS *.c)
list(FILTER WORKER_SOURCES EXCLUDE REGEX "worker/main\\.c$")
add_library(worker_lib STATIC ${WORKER_SOURCES})
target_link_libraries(worker_lib PUBLIC reference common_net Threads::Threads)

add_executable(hillsweep-worker main.c)
target_link_libraries(hillsweep-worker PRIVATE worker_lib)
# A worker is copied to machines that may lack GSL (deploy/ssh, HTCondor).
set_target_properties(hillsweep-worker PROPERTIES PREFERS_STATIC_GSL TRUE)
