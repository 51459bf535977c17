set(quotes ${PROJECT_SOURCE_DIR}/tests/examples/guide_quotes_the_examples)
add_test(NAME manual.the_page_on_resource_managers_quotes_its_example
         COMMAND ${quotes} docs/programming/resource-manager.md
                 examples/resource_manager/manager.h examples/resource_manager/test.cc
                 examples/planner/planner.cc
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME manual.the_page_on_leadership_quotes_its_example
         COMMAND ${quotes} docs/programming/leadership.md examples/scheduler/replicas.cc
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME manual.the_page_on_records_quotes_its_example
         COMMAND ${quotes} docs/programming/records.md examples/resource_manager/mirror.py
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
foreach(page maps recipes)
  add_test(NAME manual.the_page_on_${page}_quotes_its_example
           COMMAND ${quotes} docs/programming/${page}.md examples/recipes/recipes.capnp
                   examples/recipes/recipes.cc
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endforeach()

# Real shells and groff read what the build has written.
if(NOT TARGET varve_manuals)
  return()
endif()
set(share ${PROJECT_BINARY_DIR}/share)
add_test(NAME manual.pages_have_all_that_help_has
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pages_match_help $<TARGET_FILE_DIR:varve> ${share})
add_test(NAME manual.demo_and_bench_are_programs_of_their_own
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/separate_programs $<TARGET_FILE_DIR:varve>)
set(listed ${CMAKE_CURRENT_SOURCE_DIR}/commands_are_listed $<TARGET_FILE:varve>
           ${PROJECT_SOURCE_DIR}/docs/reference/commands.md)
add_test(NAME manual.lists_the_commands_and_options_of_help COMMAND ${listed})
add_test(NAME manual.a_wrong_list_of_commands_is_found
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/finds_wrong_commands ${listed})
varve_long_under_sanitizers(manual.pages_have_all_that_help_has
                            manual.lists_the_commands_and_options_of_help
                            manual.a_wrong_list_of_commands_is_found
                            manual.demo_and_bench_are_programs_of_their_own)
foreach(shell bash zsh fish)
  add_test(NAME manual.${shell}_completes
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shell_completes ${shell} ${share})
endforeach()
set_tests_properties(manual.zsh_completes manual.fish_completes PROPERTIES
  LABELS long SKIP_RETURN_CODE 77)
if(TARGET kv)
  add_test(NAME manual.the_quickstart_works_as_it_is_written
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/quickstart
                   $<TARGET_FILE_DIR:varve> ${PROJECT_SOURCE_DIR}/docs/quickstart.md)
  set_tests_properties(manual.the_quickstart_works_as_it_is_written PROPERTIES
    RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
endif()
if(NOT VARVE_SANITIZE)
  add_test(NAME manual.the_page_on_clients_compiles
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/clients_page_compiles ${PROJECT_BINARY_DIR}
                   ${PROJECT_SOURCE_DIR})
  set_tests_properties(manual.the_page_on_clients_compiles PROPERTIES TIMEOUT 300)
  add_test(NAME manual.the_example_of_the_readme_works_with_each_address
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/readme_example ${PROJECT_BINARY_DIR}
                   ${PROJECT_SOURCE_DIR})
  set_tests_properties(manual.the_example_of_the_readme_works_with_each_address PROPERTIES
    LABELS long SKIP_RETURN_CODE 77 TIMEOUT 900)
endif()
