if(NOT TARGET manager)
  return()
endif()
add_test(NAME http.the_manager_passes_its_own_test COMMAND manager-test)
set_tests_properties(http.the_manager_passes_its_own_test PROPERTIES TIMEOUT 120)
if(NOT TARGET manager-history)
  return()
endif()

add_executable(plain-server plain_server.cc)
target_link_libraries(plain-server PRIVATE varve_flags varve::varve)
varve_quick_to_compile(plain-server)

set(own_ports ${PROJECT_SOURCE_DIR}/tests/manual/own_ports)
add_test(NAME http.interface
  COMMAND ${own_ports} ${CMAKE_CURRENT_SOURCE_DIR}/interface.py $<TARGET_FILE:varve>
          $<TARGET_FILE:manager> $<TARGET_FILE:plain-server>)
add_test(NAME http.large_answers
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/large_answers.py $<TARGET_FILE:plain-server>)
add_test(NAME http.large_answers_with_two_io_threads
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/large_answers.py $<TARGET_FILE:plain-server>)
set_tests_properties(http.large_answers_with_two_io_threads PROPERTIES
  ENVIRONMENT VARVE_TEST_IO_THREADS=2)
set_tests_properties(http.large_answers http.large_answers_with_two_io_threads PROPERTIES
  TIMEOUT 600)
varve_long_under_sanitizers(http.large_answers http.large_answers_with_two_io_threads)
add_test(NAME http.the_managers_demo_finishes_each_job
  COMMAND ${own_ports} python3 -B ${PROJECT_SOURCE_DIR}/examples/resource_manager/demo.py
          --build $<TARGET_FILE_DIR:manager-history>/../..)
set_tests_properties(http.interface http.the_managers_demo_finishes_each_job PROPERTIES
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
set_tests_properties(http.interface PROPERTIES LABELS thread)
add_dependencies(tests_thread varve manager plain-server)
set_tests_properties(http.the_managers_demo_finishes_each_job PROPERTIES
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/build/python)
varve_long_under_sanitizers(http.the_managers_demo_finishes_each_job)

add_test(NAME http.public_tools
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/public_tools $<TARGET_FILE:varve> $<TARGET_FILE:manager>)
set_tests_properties(http.public_tools PROPERTIES
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 1200 LABELS long
  ENVIRONMENT ANY_DATA_TEST=$<TARGET_FILE:any_data_test>)
