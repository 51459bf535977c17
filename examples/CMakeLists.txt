link_libraries(varve_flags)
add_executable(counter counter.cc)
target_link_libraries(counter PRIVATE varve::varve)

# As with an installed Varve: find_package(varve) finds Findvarve.cmake, which has nothing to do.
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR})
add_subdirectory(scheduler)
add_subdirectory(kv)
