if(NOT TARGET varve)
  return()
endif()
varve_schema(tests_any_data any_data.capnp)
varve_test(any_data
  SOURCES any_data_test.cc json_test.cc own_sections_test.cc unloadable_image_test.cc
  LINKS varve_repair_tools varve_log_tools varve_image_tools varve_ha varve_sim
        varve_tests_any_data_schema
  LONG AnyData.many_seeds AnyData.many_seeds_of_undo_and_loops)
varve_optimized_templates(any_data_test)
