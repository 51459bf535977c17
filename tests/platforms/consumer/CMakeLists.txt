# As a part of Varve's tests: installs Varve below the build directory, and builds and runs programs
# of a user against that. By itself: those programs, with a schema of their own.
cmake_minimum_required(VERSION 4.4)
if(NOT DEFINED CMAKE_PROJECT_NAME)
  project(consumer LANGUAGES C CXX)  # C: Debian's CapnProto package asks for it
  set(PACKAGES varve CapnProto CACHE STRING "In the order in which they are looked for")
  foreach(package ${PACKAGES})
    find_package(${package} REQUIRED)
  endforeach()
  find_package(varve REQUIRED COMPONENTS static OPTIONAL_COMPONENTS zookeeper)
  add_executable(consumer main.cc)
  target_link_libraries(consumer PRIVATE varve::varve)
  add_executable(consumer_static main.cc)
  target_link_libraries(consumer_static PRIVATE varve::static)

  add_executable(jobs jobs.cc)
  varve_embed_schema(jobs jobs.capnp)
  target_link_libraries(jobs PRIVATE varve::varve)

  if(varve_zookeeper_FOUND)
    add_executable(elector elector.cc)
    target_link_libraries(elector PRIVATE varve::zookeeper)
  endif()

  # Cap'n Proto's own function finds Varve's schema too.
  capnp_generate_cpp(sources headers jobs.capnp)
  add_library(types STATIC ${sources})
  target_link_libraries(types PRIVATE CapnProto::capnp)
  return()
endif()

add_test(NAME consumer.builds_against_an_installed_tree
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build_and_run ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR}
          ${CMAKE_CURRENT_SOURCE_DIR} "${VARVE_SANITIZE}")
set_tests_properties(consumer.builds_against_an_installed_tree PROPERTIES LABELS long TIMEOUT 900)

if(TARGET kv AND TARGET varve AND NOT VARVE_SANITIZE)
  add_test(NAME consumer.packages_work_in_a_fresh_debian
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/from_packages ${PROJECT_BINARY_DIR})
  add_test(NAME consumer.builds_by_fetch_content
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fetch_content ${CMAKE_COMMAND} ${PROJECT_SOURCE_DIR})
  set_tests_properties(consumer.packages_work_in_a_fresh_debian consumer.builds_by_fetch_content
    PROPERTIES LABELS long RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 1800)
endif()
