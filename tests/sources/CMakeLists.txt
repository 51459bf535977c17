# Rules of the sources that no compiler checks. The second test of a pair shows that the check finds
# a wrong source.
set(product include base store editlog fsimage journal checkpointer library java hadoop tools
            bench/cluster bench/demo)
set(here ${CMAKE_CURRENT_SOURCE_DIR})

add_test(NAME sources.no_class_is_defined_in_two_files
  COMMAND ${here}/one_definition ${product} bench/load tests
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.a_second_definition_is_found
  COMMAND ${here}/finds_two_definitions ${here}/one_definition)

add_test(NAME sources.names_of_a_unity_build_are_unique
  COMMAND ${here}/unique_names ${product} tests bench examples
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.equal_names_are_found
  COMMAND ${here}/finds_equal_names ${here}/unique_names)

add_test(NAME sources.rooms_include_only_what_they_stand_on
  COMMAND ${here}/room_order ${here}/rooms ${product} bench/load
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.a_wrong_include_is_found
  COMMAND ${here}/finds_wrong_include ${here}/room_order ${here}/rooms)

add_test(NAME sources.only_one_room_asks_for_the_kind_of_a_journal
  COMMAND ${here}/kind_questions ${product} bench/load
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.a_question_for_the_kind_is_found
  COMMAND ${here}/finds_kind_question ${here}/kind_questions)

add_test(NAME sources.only_the_json_writer_makes_json
  COMMAND ${here}/json_by_hand ${product} bench/load examples
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.json_by_hand_is_found
  COMMAND ${here}/finds_json_by_hand ${here}/json_by_hand)

add_test(NAME sources.each_user_of_fmt_join_has_its_header
  COMMAND ${here}/fmt_join ${product} tests bench examples
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_test(NAME sources.each_promise_owns_its_continuation
  COMMAND ${here}/continuations ${product} bench
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_test(NAME sources.no_code_branches_on_the_text_of_an_error
  COMMAND ${here}/error_texts ${product} bench/load examples
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.a_branch_on_the_text_of_an_error_is_found
  COMMAND ${here}/finds_error_texts ${here}/error_texts)

add_test(NAME sources.messages_use_the_words_of_the_manual
  COMMAND ${here}/old_words ${product} bench/load examples
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME sources.an_old_word_is_found
  COMMAND ${here}/finds_old_words ${here}/old_words)

add_test(NAME sources.rules_of_the_protocol_that_they_name_exist
  COMMAND ${here}/rules_exist docs/internals ${product} tests
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_test(NAME sources.links_of_the_documents_exist
  COMMAND ${here}/links_exist ${PROJECT_SOURCE_DIR})
# docs/ is installed without the sources.
add_test(NAME sources.the_manual_links_only_to_itself
  COMMAND ${here}/links_exist ${PROJECT_SOURCE_DIR}/docs)
add_test(NAME sources.a_broken_link_is_found
  COMMAND ${here}/finds_broken_links ${here}/links_exist)

add_test(NAME sources.pages_that_any_file_names_exist
  COMMAND ${here}/pages_exist ${PROJECT_SOURCE_DIR})
add_test(NAME sources.a_dead_page_is_found
  COMMAND ${here}/finds_dead_pages ${here}/pages_exist)
add_test(NAME sources.the_index_of_the_manual_has_each_page
  COMMAND ${here}/index_is_whole ${PROJECT_SOURCE_DIR}/docs)

set(api ${PROJECT_SOURCE_DIR}/include/varve ${PROJECT_SOURCE_DIR}/docs/reference/api.md)
add_test(NAME sources.the_manual_lists_the_headers_options_and_errors
  COMMAND ${here}/api_is_listed ${api})
add_test(NAME sources.a_wrong_list_of_the_api_is_found
  COMMAND ${here}/finds_wrong_api_lists ${here}/api_is_listed ${api})

add_test(NAME sources.an_old_compiler_is_named_before_any_change
  COMMAND ${here}/old_compiler_is_named)

add_test(NAME sources.each_mutant_is_listed_and_applies
  COMMAND ${PROJECT_SOURCE_DIR}/scripts/mutants --check)

add_test(NAME sources.each_long_test_and_each_mutant_is_in_one_part
  COMMAND ${here}/parts_take_everything ${CMAKE_CTEST_COMMAND} ${PROJECT_BINARY_DIR})
add_test(NAME sources.parts_are_recorded_and_run_when_they_are_due COMMAND ${here}/parts_are_due)
