# The Python package, against real servers.
if(VARVE_SANITIZE OR NOT TARGET manager-history)
  return()
endif()
set(programs $<TARGET_FILE:varve> $<TARGET_FILE:kv> $<TARGET_FILE:manager>
  $<TARGET_FILE:plain-server>)
add_test(NAME python.client
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/client_test.py
          ${programs})
add_test(NAME python.waits COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/waits_test.py)
add_test(NAME python.fleet
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/fleet_test.py
          $<TARGET_FILE:varve> $<TARGET_FILE:manager>)
add_test(NAME consumer.python_installs_from_git
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/installs_from_git ${programs})
set(with_servers python.client python.fleet consumer.python_installs_from_git)
set_tests_properties(python.waits ${with_servers} PROPERTIES
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/library/http SKIP_RETURN_CODE 77 TIMEOUT 600)
set_tests_properties(${with_servers} PROPERTIES RESOURCE_LOCK usual_ports)
set_tests_properties(consumer.python_installs_from_git PROPERTIES LABELS long)
set_tests_properties(python.fleet PROPERTIES LABELS long RUN_SERIAL TRUE)
