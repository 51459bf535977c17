if(VARVE_SANITIZE OR NOT TARGET varve_history)
  return()
endif()
add_executable(bank bank.cc)
varve_embed_schema(bank ${CMAKE_CURRENT_SOURCE_DIR}/bank.capnp)  # tests an absolute path
target_include_directories(bank PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bank PRIVATE varve_flags varve::history)
varve_quick_to_compile(bank)
add_dependencies(bank varve journalnode varve_store_back_ends)

set(life ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/life.py
         $<TARGET_FILE_DIR:varve> $<TARGET_FILE:bank>)
add_test(NAME life.short COMMAND ${life} short)
set_tests_properties(life.short PROPERTIES
  RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 900)
foreach(name quorum pair zk keys)
  add_test(NAME life.${name} COMMAND ${life} ${name})
  set_tests_properties(life.${name} PROPERTIES
    RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 1800 LABELS long)
endforeach()

add_executable(crew_service crew_service.cc)
target_include_directories(crew_service PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(crew_service PRIVATE varve_flags varve_ha varve_tests_ha_schema)
varve_quick_to_compile(crew_service)
add_dependencies(crew_service varve)
foreach(class Remedies Volumes)
  string(TOLOWER life.${class} name)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/remedies.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:crew_service> unused ${class})
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/process/service
    RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 900)
endforeach()

foreach(kind quorum file shared pair zk)
  add_test(NAME life.bugs_${kind}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports
            ${PROJECT_SOURCE_DIR}/tests/process/service/bugs.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:crew_service> unused Bugs.test_${kind})
  set_tests_properties(life.bugs_${kind} PROPERTIES
    ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}:${PROJECT_SOURCE_DIR}/build/python
    RESOURCE_LOCK usual_ports TIMEOUT 300)
endforeach()
set_tests_properties(life.bugs_pair life.bugs_zk PROPERTIES LABELS long)  # with ZooKeeper

add_executable(faulty faulty.cc)
target_link_libraries(faulty PRIVATE varve_flags varve::history)
varve_quick_to_compile(faulty)
add_dependencies(faulty varve journalnode varve_store_back_ends)

set(faults ${CMAKE_CURRENT_SOURCE_DIR}/faults.py $<TARGET_FILE_DIR:varve> $<TARGET_FILE:faulty>)
add_test(NAME health.service COMMAND ${faults} --rows ^quorum/.*/service)
add_test(NAME health.daemons COMMAND ${faults} --rows ^quorum/.*/daemons)
add_test(NAME health.pair_and_zk COMMAND ${faults} --rows "^(pair|zk)/")
add_test(NAME health.shared_and_file COMMAND ${faults} --rows "^(shared|file)/")
add_test(NAME health.no_false_alarm COMMAND ${faults} --calm 600)
set_tests_properties(health.service health.daemons health.pair_and_zk health.shared_and_file
  health.no_false_alarm PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 2400 LABELS long)
set_tests_properties(health.no_false_alarm PROPERTIES RUN_SERIAL TRUE)

# The arguments are those of tests/process/service/stage.py.
foreach(class OneHost Hangs Stops)
  string(TOLOWER health.${class} name)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/hangs.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:faulty> unused ${class})
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/process/service
    RESOURCE_LOCK usual_ports SKIP_RETURN_CODE 77 TIMEOUT 1200)
endforeach()
set_tests_properties(health.hangs health.stops PROPERTIES LABELS long)

add_test(NAME health.commands
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/commands.py $<TARGET_FILE_DIR:varve> $<TARGET_FILE:faulty>)
set_tests_properties(health.commands PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 2400 LABELS long)

add_executable(till till.cc)
target_link_libraries(till PRIVATE varve_flags varve::history varve_tests_ha_schema)
varve_quick_to_compile(till)
add_dependencies(till varve varve_store_back_ends)
foreach(test Throwing.test_quorum Throwing.test_pair Place)
  string(REPLACE .test_ _ name ${test})
  string(TOLOWER health.${name} name)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/throwing.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:till> unused ${test})
  # The test measures pauses, so it runs alone.
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/process/service:${PROJECT_SOURCE_DIR}/build/python
    RUN_SERIAL TRUE SKIP_RETURN_CODE 77 TIMEOUT 1800 LABELS long)
endforeach()
