# The server of `bench/run --only churn`. Each build knows it, so that the linter finds its schema.
add_executable(churn_server EXCLUDE_FROM_ALL server.cc)
varve_embed_schema(churn_server ${CMAKE_CURRENT_SOURCE_DIR}/churn.capnp)
target_link_libraries(churn_server PRIVATE varve_flags varve::varve)
set_target_properties(churn_server PROPERTIES
  DISABLE_PRECOMPILE_HEADERS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
