# Functions that register suites with CTest so that a suite which ran nothing shows as Skipped.

set(RUN_UNITTEST ${CMAKE_CURRENT_LIST_DIR}/run_unittest)

# Tests lie in folders that mirror the source and are named after their file. Files of the same
# name also get their folder's name: taylor/step_test.c and hill/step_test.c give taylor_step_test
# and hill_step_test.
function(name_test result source all_sources)
    cmake_path(GET source STEM name)
    list(FILTER all_sources INCLUDE REGEX "/${name}\\.[a-z]+$")
    list(LENGTH all_sources count)
    if(count GREATER 1)
        cmake_path(GET source PARENT_PATH folder)
        cmake_path(GET folder FILENAME folder)
        set(name ${folder}_${name})
    endif()
    set(${result} ${name} PARENT_SCOPE)
endfunction()

# Further arguments are options of run_unittest.
function(add_python_suite name source)
    add_test(NAME ${name} COMMAND ${HILLSWEEP_TEST_PYTHON} ${RUN_UNITTEST} ${ARGN} ${source})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

# CTest lets a matching expression override the exit status, so this one matches the whole output:
# one group, no case passed, and nothing (no failure, no sanitizer report) after the skipped cases.
function(add_cmocka_suite name program)
    add_test(NAME ${name} COMMAND ${program})
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION
        "^.=+[^=]*=+[^=]*PASSED  . 0 test[^=]*SKIPPED TEST.S.\n*$")
endfunction()
