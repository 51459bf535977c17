# The program of `bench/run --only skips`. Each build knows it, so that the linter finds its schema.
add_executable(skips_bench EXCLUDE_FROM_ALL skips.cc)
varve_embed_schema(skips_bench ${CMAKE_CURRENT_SOURCE_DIR}/skips.capnp)
target_link_libraries(skips_bench PRIVATE varve_flags varve::varve)
set_target_properties(skips_bench PROPERTIES
  DISABLE_PRECOMPILE_HEADERS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
