varve_test(store SOURCES store_test.cc every_store_test.cc
  LINKS varve_base_real varve_test_support LABELS thread)
if(VARVE_SANITIZE)
  return()
endif()

if(TARGET varve_store_zk)
  target_sources(store_test PRIVATE refusing_zookeeper_test.cc zk_sessions_test.cc
                                    zk/name_service.cc)
  add_dependencies(store_test varve_store_zk)
endif()
if(TARGET varve_http_objects)
  target_sources(store_test PRIVATE http_stores_test.cc)
  target_link_libraries(store_test PRIVATE varve_http_objects)
else()
  varve_skipped_test(store.http "there is no libcurl: scripts/setup --stores installs it")
endif()
if(NOT VARVE_BUILD_TOOLS)
  return()
endif()

add_executable(with_store with_store.cc)
target_link_libraries(with_store PRIVATE varve_cluster)
varve_quick_to_compile(with_store)
add_dependencies(with_store varve_store_back_ends)

# Each server starts once, for all tests that have "real_store" in their names.
foreach(scheme zk s3 hdfs)
  add_test(NAME store.suites_on_${scheme}
    COMMAND with_store ${scheme} ${CMAKE_CURRENT_SOURCE_DIR}/real_store_suites
            $<TARGET_FILE:store_test> $<TARGET_FILE:stored_test> $<TARGET_FILE:ha_test>)
  set_tests_properties(store.suites_on_${scheme} PROPERTIES
    SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS long)

  add_test(NAME store.demo_on_${scheme}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/demo_loses_nothing $<TARGET_FILE:varve-demo> ${scheme})
  set_tests_properties(store.demo_on_${scheme} PROPERTIES
    SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS long)
endforeach()

set(pair_demo ${CMAKE_CURRENT_SOURCE_DIR}/pair_loses_nothing $<TARGET_FILE:varve-demo>)
add_test(NAME pair.demo_with_a_directory
  COMMAND ${pair_demo} --arbiter directory --transactions 14000 --rate 1000 --kills 6)
add_test(NAME pair.demo_with_zookeeper
  COMMAND ${pair_demo} --arbiter zk --transactions 100000 --kills 12)
add_test(NAME pair.chaos_of_three_minutes COMMAND ${pair_demo} --chaos 180 --rate 1000)
set_tests_properties(pair.demo_with_a_directory PROPERTIES TIMEOUT 600 LABELS process)
set_tests_properties(pair.demo_with_zookeeper pair.chaos_of_three_minutes PROPERTIES
  SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS "process;long")

add_test(NAME store.zk_with_an_archive_on_hdfs
  COMMAND with_store hdfs /bin/sh -c [[VARVE_TEST_ARCHIVE=$VARVE_TEST_STORE exec "$@"]] sh
          $<TARGET_FILE:with_store> zk ${CMAKE_CURRENT_SOURCE_DIR}/real_store_suites
          $<TARGET_FILE:stored_test>)
set_tests_properties(store.zk_with_an_archive_on_hdfs PROPERTIES
  SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS long)

add_test(NAME store.journal_check_passes_a_directory
  COMMAND varve journal check ${CMAKE_CURRENT_BINARY_DIR}/checked)
set_tests_properties(store.journal_check_passes_a_directory PROPERTIES
  PASS_REGULAR_EXPRESSION "ok: one of several conditional writes of a name succeeds"
  FAIL_REGULAR_EXPRESSION "varve: ")
