# The numerics: a pure archive (no sockets, no files, no clock). It links what expands leaves (common/leaf),
# the expression compiler and libm. The loops over points are compiled once per instruction set.
file(GLOB_RECURSE SOLVER_SOURCES CONFIGURE_DEPENDS *.c)
add_library(solver STATIC ${SOLVER_SOURCES})
target_link_libraries(solver PUBLIC house leaf m)
set_source_files_properties(drive/gauss.c propagator/kernel.c propagator/series.c PROPERTIES COMPILE_OPTIONS "-O3")
# Nobody looks at errno: sqrt is one instruction.
set_source_files_properties(ode/ode_work.c ode/points.c ode/shares.c ode/slides.c ode/switches.c ode/tape_kernel.c ode/taylor.c
    phase/coefficients.c phase/coefficients_kernel.c phase/kernel.c phase/states_kernel.c turns/conditions.c turns/extremes.c turns/kernel.c turns/places.c turns/work.c
    PROPERTIES COMPILE_OPTIONS "-O3;-fno-math-errno;-fno-trapping-math")

isa_variants(solver ode/tape_kernel.c ode/taylor.c phase/coefficients_kernel.c phase/kernel.c
             phase/states_kernel.c propagator/kernel.c turns/kernel.c)
