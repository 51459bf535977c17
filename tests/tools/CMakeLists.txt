if(NOT TARGET varve)
  return()
endif()
set(schema ${CMAKE_CURRENT_BINARY_DIR}/observatory.bin)
add_custom_command(
  OUTPUT ${schema}
  COMMAND ${CMAKE_COMMAND} -DCAPNP=${CAPNP_EXECUTABLE} -DROOT=${PROJECT_SOURCE_DIR}
          -DIMPORTS=${PROJECT_SOURCE_DIR}/include
          -DSCHEMA=tests/tools/observatory.capnp -DOUTPUT=${schema}
          -P ${PROJECT_SOURCE_DIR}/cmake/CompileSchema.cmake
  DEPENDS observatory.capnp ${PROJECT_SOURCE_DIR}/include/varve/varve.capnp
          ${PROJECT_SOURCE_DIR}/cmake/CompileSchema.cmake
  VERBATIM)
add_custom_target(tools_test_schema DEPENDS ${schema})

# Other folders' tests use this too: records of a user's schema, and viewers on a simulated disk.
add_library(varve_tools_test_support STATIC observatory.cc observatory_world.cc)
target_link_libraries(varve_tools_test_support PUBLIC
  varve_flags varve_log_tools varve_image_tools varve_ha varve_sim varve_test_paths)
varve_quick_to_compile(varve_tools_test_support)
add_dependencies(varve_tools_test_support tools_test_schema)

varve_test(tools
  SOURCES
    admin/directory_replicas_test.cc
    admin/journal_command_test.cc
    admin/journal_process_test.cc
    admin/pair_commands_test.cc
    admin/program_commands_test.cc
    admin/start_image_test.cc
    admin/replica_commands_test.cc
    admin/shared_journal_test.cc
    bad_input_test.cc
    bench/bench_process_test.cc
    cluster/trace_test.cc
    console/json_writer_test.cc
    console/units_test.cc
    demo/reign_judge_test.cc
    doctor/cluster_judge_test.cc
    doctor/findings_test.cc
    doctor/health_checks_test.cc
    doctor/revocation_checks_test.cc
    exchange_test.cc
    image/image_view_test.cc
    log/log_diff_test.cc
    log/log_query_test.cc
    log/log_verify_test.cc
    log/log_view_test.cc
    tool_process_test.cc
    view/compiled_schema_test.cc
    view/control_printer_test.cc
    view/filter_test.cc
    view/flipped_byte_test.cc
    view/frame_printer_test.cc
    view/log_walk_test.cc
    view/places_test.cc
    view/record_printer_test.cc
    viewer_commands_test.cc
    admin/health_test.cc
  LINKS varve_tools_test_support varve_admin_tools varve_demo varve_doctor varve_journalnode
        varve_test_support varve_tests_ha_schema
  LONG_UNDER_SANITIZERS JournalProcessTest.every_command_wants_an_address_that_is_one)
add_dependencies(tools_test varve varve-demo varve-bench journalnode)
target_compile_definitions(tools_test PRIVATE VARVE_CAPNP="${CAPNP_EXECUTABLE}")

set(bin $<TARGET_FILE_DIR:varve>)
add_test(NAME tools.all_commands_are_of_one_piece
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/console/one_piece ${bin} ${PROJECT_SOURCE_DIR}/tests/golden)
varve_long_under_sanitizers(tools.all_commands_are_of_one_piece)
add_test(NAME tools.a_killed_cluster_command_can_be_run_again
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/killed_commands ${bin})
set_tests_properties(tools.a_killed_cluster_command_can_be_run_again PROPERTIES
  SKIP_RETURN_CODE 77)
varve_long_under_sanitizers(tools.a_killed_cluster_command_can_be_run_again)
add_test(NAME tools.a_lost_key_is_revoked
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/lost_keys ${bin})
varve_long_under_sanitizers(tools.a_lost_key_is_revoked)
add_test(NAME tools.cluster_commands_tell_an_unreadable_folder_from_an_empty_one
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/odd_places ${bin})
add_test(NAME tools.cluster_commands_read_all_that_they_write
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/large_fleet ${bin})
varve_long_under_sanitizers(tools.cluster_commands_read_all_that_they_write)
add_test(NAME tools.a_client_with_unasked_permissions_causes_a_warning
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/unasked_permissions ${bin})
varve_long_under_sanitizers(tools.a_client_with_unasked_permissions_causes_a_warning)
add_test(NAME tools.a_client_below_a_domain_cannot_read_the_log
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/setup/tenants ${bin})
add_test(NAME tools.a_cluster_is_set_up_and_checked
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports
          ${CMAKE_CURRENT_SOURCE_DIR}/setup/cluster_life ${bin})
set_tests_properties(tools.a_cluster_is_set_up_and_checked PROPERTIES
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
add_test(NAME tools.health_is_tried_with_real_certificates
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports
          ${CMAKE_CURRENT_SOURCE_DIR}/admin/health_with_tls ${bin})
set_tests_properties(tools.health_is_tried_with_real_certificates PROPERTIES
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
