# Compiles the programs' libraries from the sources that `fetch` has put into HILLSWEEP_LIBRARY_SOURCES. The targets get
# the names that common/dependencies.cmake gives to installed libraries.
enable_language(CXX) # for ZeroMQ
add_subdirectory(${CMAKE_CURRENT_LIST_DIR} libraries EXCLUDE_FROM_ALL SYSTEM)
set(GSL_INCLUDE_DIRS ${CMAKE_BINARY_DIR}/libraries/include)

# cairo and NetCDF are loaded at run time. Their headers are the same on every processor, unlike those beside them.
if(NOT HILLSWEEP_STATIC_WORKER)
    find_path(CAIRO_HEADERS cairo.h HINTS ${CAIRO_INCLUDE_DIRS} REQUIRED)
    set(CAIRO_INCLUDE_DIRS ${CAIRO_HEADERS})
    set(NETCDF_INCLUDE_DIRS ${CMAKE_BINARY_DIR}/libraries/netcdf)
    file(COPY ${NETCDF_INCLUDEDIR}/netcdf.h DESTINATION ${NETCDF_INCLUDE_DIRS})
endif()
