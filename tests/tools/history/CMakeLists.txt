if(NOT TARGET varve)
  return()
endif()
varve_test(history
  SOURCES history_model_test.cc history_test.cc page_test.cc record_kinds_test.cc rm_world.cc
  LINKS varve_image_tools varve_history_tools varve_process_test_support
  LONG HistoryPageTest.*)
add_dependencies(history_test varve)
