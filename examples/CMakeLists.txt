link_libraries(varve_flags)
add_executable(counter counter.cc)
target_link_libraries(counter PRIVATE varve::varve)

# As with an installed Varve: find_package(varve) finds Findvarve.cmake, which has nothing to do.
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR})
add_subdirectory(scheduler)
add_subdirectory(kv)
add_subdirectory(ledger)
add_subdirectory(namespace)
add_subdirectory(planner)
add_subdirectory(recipes)
add_subdirectory(resource_manager)

# The packages have it, so that a user without a compiler has something to write to.
set_target_properties(kv PROPERTIES
  OUTPUT_NAME varve-kv RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
if(VARVE_BUILD_TOOLS)
  set_property(TARGET kv APPEND PROPERTY INSTALL_RPATH $ORIGIN/${lib_from_bin})
  install(TARGETS kv)
endif()
