# Varve's side of `bench/run --only namenode`. Each build knows it, so that the linter finds its
# schema.
add_executable(file_tree EXCLUDE_FROM_ALL file_tree.cc)
varve_embed_schema(file_tree ${CMAKE_CURRENT_SOURCE_DIR}/file_tree.capnp)
target_link_libraries(file_tree PRIVATE varve_flags varve::varve)
set_target_properties(file_tree PROPERTIES
  DISABLE_PRECOMPILE_HEADERS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
