# The programs of `bench/run --only width`. Each build knows them, so that the linter finds their
# schema.
foreach(program maps service)
  add_executable(width_${program} EXCLUDE_FROM_ALL ${program}.cc)
  varve_embed_schema(width_${program} ${CMAKE_CURRENT_SOURCE_DIR}/width.capnp)
  target_link_libraries(width_${program} PRIVATE varve_flags varve::history)
  set_target_properties(width_${program} PROPERTIES
    DISABLE_PRECOMPILE_HEADERS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endforeach()
target_link_libraries(width_service PRIVATE Boost::filesystem)
