# The Python package, against real servers.
if(VARVE_SANITIZE OR NOT TARGET manager-history)
  return()
endif()
set(programs $<TARGET_FILE:varve> $<TARGET_FILE:kv> $<TARGET_FILE:manager>
  $<TARGET_FILE:plain-server>)
add_test(NAME python.client
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/client_test.py
          ${programs})
add_test(NAME consumer.python_installs_from_git
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/installs_from_git ${programs})
set_tests_properties(python.client consumer.python_installs_from_git PROPERTIES
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/library/http
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 600)
set_tests_properties(consumer.python_installs_from_git PROPERTIES LABELS long)
