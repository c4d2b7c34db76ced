# With sanitizers, compiling at -O1 takes up to six times as long as at -O0. Code in which the tests spend
# little time is therefore not optimised. The sanitizers check it all the same.

foreach(target broker_lib client_lib common_message common_net library_broker worker_lib)
    target_compile_options(${target} PRIVATE -O0)
endforeach()
set(pixel_loops chart.c legend.c raster.c scale.c shade.c)
list(TRANSFORM pixel_loops PREPEND ${PROJECT_SOURCE_DIR}/client/plot/)
set_property(SOURCE ${pixel_loops} TARGET_DIRECTORY client_lib APPEND PROPERTY COMPILE_OPTIONS -O1)
set(common ${PROJECT_SOURCE_DIR}/common)
file(GLOB parsers ${common}/cli/*.c ${common}/job/*.c ${common}/model/*.c ${common}/protocol/*.c)
set_property(SOURCE ${parsers} TARGET_DIRECTORY common APPEND PROPERTY COMPILE_OPTIONS -O0)

# Of the variants of a kernel (isa_variants), nearly all tests run the widest that the processor supports.
file(STRINGS /proc/cpuinfo flags REGEX "^flags" LIMIT_COUNT 1)
if(flags MATCHES " avx512dq")
    set(widest avx512)
elseif(flags MATCHES " avx2")
    set(widest avx2)
endif()
if(TARGET solver_${widest})
    get_target_property(kernels solver_${widest} SOURCES)
    list(TRANSFORM kernels PREPEND ${common}/solver/)
    if(widest STREQUAL avx2) # the wider variants never run
        set_property(SOURCE ${kernels} TARGET_DIRECTORY solver APPEND PROPERTY COMPILE_OPTIONS
                     $<$<STREQUAL:$<TARGET_PROPERTY:NAME>,solver_avx512>:-O0>)
    endif()
    list(FILTER kernels EXCLUDE REGEX "/common/solver/taylor/") # these use narrower vectors for a few points
    set_property(SOURCE ${kernels} TARGET_DIRECTORY solver APPEND PROPERTY COMPILE_OPTIONS
                 $<$<NOT:$<STREQUAL:$<TARGET_PROPERTY:NAME>,solver_${widest}>>:-O0>)
endif()
