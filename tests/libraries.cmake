# The libraries that a test program links, and therefore all that must be built before it runs.
# Each row has a pattern for the start of the source's path below tests/, and the libraries. The first match counts.
set(TEST_LIBRARIES
    "unit/broker/(cost_map|queue|scheduler)_                    queue"
    "unit/broker/                                               broker_lib PkgConfig::SQLITE"
    "unit/worker/                                               worker_lib"
    "unit/client/(embedding|library_equations|systems)_test     library"
    "unit/client/library_test                                   library worker_lib"
    "unit/client/                                               client_lib PkgConfig::CAIRO"
    "unit/common/(keys|message)_test                            common_message common_net"
    "unit/common/net_test                                       broker_lib"
    "unit/common/(seat|solver/solver_truth)_test                worker_lib"
    "unit/common/model/(build|variational)_test                 solver"
    "unit/common/(slices|tile_result)_test                      sweep"
    "unit/common/(executor|extrapolation|hill|probe|solver|trials) library reference"
    "fuzz/(checkpoint|recover|result)_                          broker_lib"
    "fuzz/message_                                              common_message"
    ".                                                          common")

function(link_tested_libraries program source)
    cmake_path(RELATIVE_PATH source)
    foreach(row ${TEST_LIBRARIES})
        string(REGEX MATCHALL "[^ ]+" libraries "${row}")
        list(POP_FRONT libraries pattern)
        if(source MATCHES "^${pattern}")
            target_link_libraries(${program} PRIVATE unit_helpers ${libraries})
            return()
        endif()
    endforeach()
endfunction()
