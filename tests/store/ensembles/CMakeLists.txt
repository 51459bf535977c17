if(VARVE_SANITIZE OR NOT TARGET scheduler OR NOT TARGET varve)
  return()
endif()
# varve_ensemble_test(KIND BACK_END)
function(varve_ensemble_test kind back_end)
  set(name store.each_server_of_${kind}_fails)
  if(NOT TARGET ${back_end})
    varve_skipped_test(${name} "${back_end} is not built: see scripts/setup --stores")
  else()
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/each_server_fails
                                  $<TARGET_FILE:varve> $<TARGET_FILE:scheduler> ${kind})
  endif()
  # Other tests beside it would lengthen the pauses, and cause elections.
  set_tests_properties(${name} PROPERTIES
    SKIP_RETURN_CODE 77 TIMEOUT 1800 LABELS long RUN_SERIAL ON)
endfunction()

varve_ensemble_test(hdfs varve_store_http)
varve_ensemble_test(s3 varve_store_http)
varve_ensemble_test(zk varve_store_zk)

if(TARGET varve_store_zk)
  add_test(NAME store.zk_through_a_tls_proxy
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/through_a_tls_proxy $<TARGET_FILE:varve>
            $<TARGET_FILE:scheduler>)
  set_tests_properties(store.zk_through_a_tls_proxy PROPERTIES
    SKIP_RETURN_CODE 77 TIMEOUT 600 LABELS long)
endif()
