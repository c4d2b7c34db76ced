# FEWER_<test> holds the environment variables with which a test runs fewer cases than it does on its own.
# tests/README.md ("Longer tests") describes the main ones.

option(HILLSWEEP_LONG_TESTS "Run all random cases without sanitizers, the slow suites, and the system suites with ASan" OFF)

if(HILLSWEEP_SANITIZE OR NOT HILLSWEEP_LONG_TESTS)
    set(FEWER_arguments_test ARGUMENT_SEEDS=700)
    set(FEWER_delays_judge_test JUDGE_NUMBERS=300)
    set(FEWER_number_test NUMBER_COUNT=20000)
    set(FEWER_robustness_test RANDOM_JOBS=100 RANDOM_RESPONSE=10)
    set(FEWER_scheduler_test SCHEDULER_SEEDS=100)
    set(FEWER_solver_on_way_test ON_WAY_POINTS=4)
    set(FEWER_systemd_test HILLSWEEP_DEB_COMPRESSION=gzip)
    set(FEWER_wide_points_test WIDE_POINTS_SHORT=1)
    set(SIM_SEEDS 3000) # the fewest for which sim requires full coverage
    set(FIGURES_SEEDS 15)
    set(SHARING_SEEDS 4 10)
else()
    set(SIM_SEEDS 10000)
    set(FIGURES_SEEDS 60)
    set(SHARING_SEEDS 12 10)
endif()
set(MODEL check)
set(FUZZ_RUNS 5000)

# The sanitizers need to see each path of the code. The release build judges the results.
if(HILLSWEEP_SANITIZE)
    set(FEWER_chaos_test CHAOS_SIDE=200)
    set(FEWER_floquet_judge_test LINEAR_SEEDS=1)
    set(FEWER_methods_judge_test JUDGE_JOBS=15)
    set(FEWER_number_test NUMBER_COUNT=10000)
    set(FEWER_scheduler_test SCHEDULER_SEEDS=30)
    set(FEWER_slices_judge_test JUDGE_JOBS=6)
    set(FEWER_solver_floquet_random_test FLOQUET_SEEDS=20)
    set(FEWER_solver_judge_test JUDGE_JOBS=1)
    set(FEWER_solver_on_way_test ON_WAY_POINTS=2)
    set(FEWER_solver_tile_test TILE_SEEDS=10)
    set(FEWER_storage_crash_test CRASH_STRIDE=13)
    set(FEWER_storage_rebuild_test FLIPS=20)
    set(FEWER_storage_verify_test FLIPS=20)
    set(FUZZ_RUNS 2000)
    set(SIM_SEEDS 300)
    set(FIGURES_SEEDS 3)
    set(SHARING_SEEDS 2 1)
    set(MODEL --tiles 2 --workers 100 --seconds 1)
endif()

# TSan slows the solver down tens of times, so small jobs keep the workers busy.
if(UNDER_TSAN)
    set(FEWER_chaos_test CHAOS_SIDE=80)
    set(FEWER_folder_test BUSY_TILES=10)
    set(FEWER_path_test KILLS_SIDE=90)
    set(FEWER_storage_crash_test CRASH_STRIDE=29) # the same threads meet in every state
endif()
