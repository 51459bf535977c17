if(NOT TARGET varve)
  return()
endif()
varve_test(history
  SOURCES history_model_test.cc history_test.cc page_test.cc rm_world.cc
  LINKS varve_query varve_report_tools varve_base_sim varve_process_test_support
        nlohmann_json::nlohmann_json)
add_dependencies(history_test varve)
target_compile_definitions(history_test PRIVATE VARVE_TOOL="$<TARGET_FILE:varve>")
