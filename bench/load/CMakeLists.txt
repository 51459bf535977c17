# The program varve-bench, which `varve bench` runs: the loads that Varve puts on itself.
varve_schema(bench_load service.capnp)
add_executable(varve-bench)
varve_sources(varve-bench *.cc)
target_link_libraries(varve-bench PRIVATE varve_flags varve_cluster varve_bench_load_schema CLI11::CLI11)
set_target_properties(varve-bench PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin VARVE_READS_NO_BYTES ON)
varve_unoptimized_for_tests(.)
