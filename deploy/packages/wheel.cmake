# What a wheel contains besides the Python package: the programs, if they are built, and third-party notices.
if(HILLSWEEP_PROGRAMS)
    set(programs hillsweep hillsweep-broker hillsweep-worker)
    add_dependencies(python_core ${programs})
    set_target_properties(${programs} PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON) # for libraries in a private prefix
    install(TARGETS ${programs} DESTINATION ${SKBUILD_SCRIPTS_DIR} COMPONENT python)
endif()
include(${CMAKE_CURRENT_LIST_DIR}/notices.cmake)
install(FILES ${NOTICES} DESTINATION hillsweep COMPONENT python)
