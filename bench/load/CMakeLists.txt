# The program varve-bench, which `varve bench` runs: the loads that Varve puts on itself.
varve_schema(bench_load service.capnp)
add_executable(varve-bench)
varve_sources(varve-bench *.cc)
target_link_libraries(varve-bench PRIVATE varve_flags varve_cluster varve_bench_load_schema CLI11::CLI11)
set_target_properties(varve-bench PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin VARVE_READS_NO_BYTES ON)
varve_unoptimized_for_tests(.)

# For `bench/run --only fleet`. Each build knows it, so that the linter finds its schema.
add_executable(fleet_manager EXCLUDE_FROM_ALL ../peers/fleet_manager.cc)
varve_embed_schema(fleet_manager ${PROJECT_SOURCE_DIR}/examples/resource_manager/manager.capnp)
target_link_libraries(fleet_manager PRIVATE varve_flags varve::varve)
set_target_properties(fleet_manager PROPERTIES
  DISABLE_PRECOMPILE_HEADERS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
