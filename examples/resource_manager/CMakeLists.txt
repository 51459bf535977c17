cmake_minimum_required(VERSION 4.4)
project(resource_manager LANGUAGES CXX)
find_package(varve REQUIRED)
add_executable(manager server.cc)
varve_embed_schema(manager manager.capnp)
target_link_libraries(manager PRIVATE varve::varve)

add_executable(manager-test test.cc)
varve_embed_schema(manager-test manager.capnp)
target_link_libraries(manager-test PRIVATE varve::varve)

if(TARGET varve::history)  # it comes with the tools
  add_executable(manager-history history.cc)
  varve_embed_schema(manager-history manager.capnp)
  target_link_libraries(manager-history PRIVATE varve::history)
endif()
