if(VARVE_SANITIZE OR NOT TARGET ledger-v1 OR NOT TARGET journalnode)
  return()
endif()
# The second word names the store that has the backups.
foreach(drill file shared three pair zk s3 hdfs "three;s3" "pair;zk" "file;hdfs")
  string(REPLACE ";" "_with_backups_on_" name "${drill}")
  add_test(NAME drill.${name}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/restore_drill $<TARGET_FILE_DIR:varve>
            $<TARGET_FILE:ledger-v1> $<TARGET_FILE:with_store> ${drill})
  set_tests_properties(drill.${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS long)
endforeach()

add_test(NAME drill.restore_to_the_same_nodes
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/same_nodes.py
          $<TARGET_FILE_DIR:varve> $<TARGET_FILE:kv> unused)
set(modules ${CMAKE_CURRENT_SOURCE_DIR}/../service ${CMAKE_CURRENT_SOURCE_DIR}/../life
  ${PROJECT_SOURCE_DIR}/examples/resource_manager ${PROJECT_SOURCE_DIR}/build/python)
list(JOIN modules : modules)
set_tests_properties(drill.restore_to_the_same_nodes PROPERTIES ENVIRONMENT PYTHONPATH=${modules}
  RESOURCE_LOCK usual_ports SKIP_REGULAR_EXPRESSION "there is no promtool" TIMEOUT 900 LABELS long)

foreach(kind file shared zk)
  add_test(NAME drill.move_to_${kind}_and_back
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/moves.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:kv> unused Moves.test_${kind})
  set_tests_properties(drill.move_to_${kind}_and_back PROPERTIES
    ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../service:${CMAKE_CURRENT_SOURCE_DIR}/../life
    RESOURCE_LOCK usual_ports SKIP_REGULAR_EXPRESSION "there is no ZooKeeper" TIMEOUT 900 LABELS long)
endforeach()
