if(NOT TARGET varve)
  return()
endif()
varve_test(repair
  SOURCES backup_care_test.cc backup_test.cc copy_checks_test.cc damage_table_test.cc recover_test.cc repair_crash_test.cc repair_site.cc
    real_journal_test.cc restore_test.cc running_backup_test.cc stored_tools_test.cc
    saved_state_test.cc background_work_test.cc waiting_start_test.cc purged_journal_test.cc
    whole_copy_test.cc closed_journal_test.cc awaited_backup_test.cc old_layout_test.cc restored_moment_test.cc
  LINKS varve_admin_tools varve_repair_tools varve_log_tools varve_image_tools varve_ha varve_test_support
    varve_cluster varve_doctor
  LONG *_for_many_seeds InterruptedMove.of_any_kind* RealJournal.moves_through*)
add_dependencies(repair_test varve)
add_test(NAME repair.commands
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/commands $<TARGET_FILE:varve> ${PROJECT_SOURCE_DIR}/tests/golden)
