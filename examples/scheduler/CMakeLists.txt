cmake_minimum_required(VERSION 4.4)
project(scheduler LANGUAGES CXX)
find_package(varve REQUIRED)
add_executable(scheduler main.cc)
varve_embed_schema(scheduler scheduler.capnp)
target_link_libraries(scheduler PRIVATE varve::varve)

add_executable(scheduler-replicas replicas.cc)
varve_embed_schema(scheduler-replicas scheduler.capnp)
target_link_libraries(scheduler-replicas PRIVATE varve::varve)

# explain, replay, report and serve for the scheduler's state. The library comes with the tools.
if(TARGET varve::history)
  add_executable(scheduler-history history.cc)
  varve_embed_schema(scheduler-history scheduler.capnp)
  target_link_libraries(scheduler-history PRIVATE varve::history)
endif()
