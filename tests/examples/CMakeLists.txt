file(GLOB namespace_sources ${PROJECT_SOURCE_DIR}/examples/namespace/*)
add_test(NAME examples.the_guide_quotes_them
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide_quotes_the_examples docs/programming/guide.md
          ${namespace_sources}
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME examples.the_page_on_changes_quotes_them
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide_quotes_the_examples
          docs/programming/change-your-program.md examples/ledger/v1/ledger.capnp
          examples/ledger/v1/ledger.h examples/ledger/v2/ledger.capnp examples/ledger/v2/ledger.h
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

if(TARGET counter)
  add_test(NAME examples.the_planner_drops_an_outdated_plan COMMAND planner)
  set_tests_properties(examples.the_planner_drops_an_outdated_plan PROPERTIES TIMEOUT 120)
  add_test(NAME examples.the_recipes_give_their_results COMMAND recipes)
  set_tests_properties(examples.the_recipes_give_their_results PROPERTIES TIMEOUT 120)
  add_test(NAME examples.counter_remembers
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/counter_remembers $<TARGET_FILE:counter>)
  set_tests_properties(examples.counter_remembers PROPERTIES TIMEOUT 60)
  if(TARGET journalnode)
    add_test(NAME examples.scheduler_survives
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scheduler_survives $<TARGET_FILE:scheduler>
              $<TARGET_FILE:varve>)
    set_tests_properties(examples.scheduler_survives PROPERTIES TIMEOUT 300)
    add_test(NAME examples.kv_takes_writes
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/kv_takes_writes $<TARGET_FILE:kv> $<TARGET_FILE:varve>)
    set_tests_properties(examples.kv_takes_writes PROPERTIES TIMEOUT 300)
    set(own_ports ${PROJECT_SOURCE_DIR}/tests/manual/own_ports)
    add_test(NAME examples.kv_runs_alone
      COMMAND ${own_ports} ${CMAKE_CURRENT_SOURCE_DIR}/kv_runs_alone $<TARGET_FILE_DIR:varve>)
    add_test(NAME examples.kv_waits_for_its_volume
      COMMAND ${own_ports} ${CMAKE_CURRENT_SOURCE_DIR}/kv_waits_for_its_volume
              $<TARGET_FILE_DIR:varve>)
    add_test(NAME examples.the_guide_works_as_it_is_written
      COMMAND ${own_ports} ${CMAKE_CURRENT_SOURCE_DIR}/guide_works $<TARGET_FILE_DIR:varve>
              $<TARGET_FILE_DIR:namespace-server> ${PROJECT_SOURCE_DIR}/docs/programming/guide.md)
    add_test(NAME manual.a_cluster_lives_through_the_printed_steps
      COMMAND ${PROJECT_SOURCE_DIR}/tests/tools/setup/day_two $<TARGET_FILE_DIR:varve>)
    add_test(NAME examples.a_folder_of_daemons_lives_through_the_printed_steps
      COMMAND ${own_ports} ${PROJECT_SOURCE_DIR}/tests/tools/setup/older_folder
              $<TARGET_FILE_DIR:varve>)
    set_tests_properties(examples.kv_runs_alone examples.the_guide_works_as_it_is_written
                         examples.kv_waits_for_its_volume
                         examples.a_folder_of_daemons_lives_through_the_printed_steps
      PROPERTIES RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
    set_tests_properties(manual.a_cluster_lives_through_the_printed_steps
      PROPERTIES LABELS long SKIP_RETURN_CODE 77 TIMEOUT 900)
    varve_long_under_sanitizers(examples.a_folder_of_daemons_lives_through_the_printed_steps)
    add_test(NAME examples.ledger_changes
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ledger_changes $<TARGET_FILE_DIR:varve>
              $<TARGET_FILE:ledger-v1> $<TARGET_FILE:ledger-v2>)
    set_tests_properties(examples.ledger_changes PROPERTIES TIMEOUT 300)
    add_test(NAME examples.scheduler_explains
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scheduler_explains $<TARGET_FILE:scheduler>
              $<TARGET_FILE:scheduler-history> $<TARGET_FILE:varve>)
    set_tests_properties(examples.scheduler_explains PROPERTIES TIMEOUT 60)
    add_test(NAME examples.scheduler_takes_over
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scheduler_takes_over $<TARGET_FILE:scheduler>
              $<TARGET_FILE:journalnode> $<TARGET_FILE:varve> $<TARGET_FILE:scheduler-history>)
    set_tests_properties(examples.scheduler_takes_over PROPERTIES TIMEOUT 300)
    add_test(NAME examples.replicas_serve_a_client
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/replicas_serve_a_client $<TARGET_FILE:scheduler-replicas>
              $<TARGET_FILE:varve>)
    set_tests_properties(examples.replicas_serve_a_client PROPERTIES TIMEOUT 300)
  endif()
endif()
