# With sanitizers, compiling at -O1 takes up to six times as long as at -O0. Code in which the tests spend
# little time is therefore not optimised. The sanitizers check it all the same.

foreach(target broker_lib client_lib common_message common_net library library_broker worker_lib)
    target_compile_options(${target} PRIVATE -O0)
endforeach()
set(pixel_loops chart.c legend.c raster.c scale.c shade.c)
list(TRANSFORM pixel_loops PREPEND ${PROJECT_SOURCE_DIR}/client/plot/)
set_property(SOURCE ${pixel_loops} TARGET_DIRECTORY client_lib APPEND PROPERTY COMPILE_OPTIONS -O1)
set(common ${PROJECT_SOURCE_DIR}/common)
file(GLOB parsers ${common}/cli/*.c ${common}/job/*.c ${common}/model/*.c ${common}/model/*/*.c
     ${common}/job/*/*.c ${common}/model/builder/*/*.c ${common}/protocol/*.c)
set_property(SOURCE ${parsers} TARGET_DIRECTORY common APPEND PROPERTY COMPILE_OPTIONS -O0)

# Of the variants of a kernel (isa_variants), nearly all tests run the widest that the processor supports.
file(STRINGS /proc/cpuinfo flags REGEX "^flags" LIMIT_COUNT 1)
if(flags MATCHES " avx512dq" AND TARGET solver_avx512)
    set(widest _avx512)
elseif(flags MATCHES " avx2" AND TARGET solver_avx2)
    set(widest _avx2)
else()
    set(widest "")
endif()

# In the solver, only these sources are optimised, and the widest variant of each kernel.
set(hot "/drive/(curve|function|series_check)\\.c|/methods/propagator/")
if(NOT UNDER_TSAN) # which runs no numerical tests
    string(APPEND hot "|/methods/(phase|stability)/"
                      "|/taylor/(margin|tape|tape_half|step/step|integrator/round)\\.c")
endif()
foreach(archive solver hill)
    get_target_property(sources ${archive} SOURCES)
    list(FILTER sources INCLUDE REGEX "\\.c$")
    set(kernels)
    if(TARGET ${archive}_avx2)
        get_target_property(kernels ${archive}_avx2 SOURCES)
        list(TRANSFORM kernels PREPEND ${common}/${archive}/)
    endif()
    foreach(source ${sources})
        set(optimised) # the targets that optimise this source
        if(source IN_LIST kernels AND source MATCHES "/taylor/" AND NOT UNDER_TSAN)
            set(optimised solver solver_avx2 solver${widest}) # these use narrower vectors for a few points
        elseif(source IN_LIST kernels)
            set(optimised ${archive}${widest})
        elseif(source MATCHES "${hot}")
            set(optimised ${archive})
        endif()
        list(JOIN optimised $<SEMICOLON> optimised)
        set_property(SOURCE ${source} TARGET_DIRECTORY ${archive} APPEND PROPERTY COMPILE_OPTIONS
                     $<$<NOT:$<IN_LIST:$<TARGET_PROPERTY:NAME>,${optimised}>>:-O0>)
    endforeach()
endforeach()

# Every Hill job runs these two kernels. At -O3 their arrays stay in registers, which need no checks.
set_property(SOURCE ${common}/numeric/gauss_kernel.c TARGET_DIRECTORY common APPEND PROPERTY COMPILE_OPTIONS
             $<$<STREQUAL:$<TARGET_PROPERTY:NAME>,common${widest}>:-O3>)
set_property(SOURCE ${common}/hill/methods/propagator/series.c TARGET_DIRECTORY hill APPEND PROPERTY COMPILE_OPTIONS
             $<$<STREQUAL:$<TARGET_PROPERTY:NAME>,hill${widest}>:-O3>)
