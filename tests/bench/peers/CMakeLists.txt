# What tests/bench/solver runs: the solver in memory, and its peers. Only on request
# (cmake -D HILLSWEEP_BENCH=ON; deploy/install-deps --bench brings the packages).
enable_language(CXX)
set(CMAKE_CXX_STANDARD 17)

add_executable(sweep_bench sweep_bench.c)
target_link_libraries(sweep_bench PRIVATE worker_lib m)
# The time within the outputs' expressions is taken where the solver calls them.
target_link_options(sweep_bench PRIVATE
    -Wl,--wrap=evaluator_run)

add_executable(peer_gsl peer_gsl.c)
target_link_libraries(peer_gsl PRIVATE house PkgConfig::GSL m)

add_executable(peer_cvode peer_cvode.c)
target_link_libraries(peer_cvode PRIVATE house PkgConfig::GSL sundials_cvode sundials_nvecserial
                      sundials_sunnonlinsolfixedpoint m)

add_executable(peer_boost peer_boost.cpp)
target_link_libraries(peer_boost PRIVATE PkgConfig::GSL m)
target_compile_options(peer_boost PRIVATE -O3 -Wall -Wextra)

target_compile_definitions(sweep_bench PRIVATE TRUTH_FOLDER=".")
