# The example resource manager and the tools, as real processes.
if(VARVE_SANITIZE OR NOT TARGET manager-history)
  return()
endif()
set(modules ${PROJECT_SOURCE_DIR}/tests/process/life:${PROJECT_SOURCE_DIR}/examples/resource_manager)
string(APPEND modules :${PROJECT_SOURCE_DIR}/build/python)
set(programs $<TARGET_FILE_DIR:varve> $<TARGET_FILE:manager>)
set(common ENVIRONMENT PYTHONPATH=${modules} SKIP_RETURN_CODE 77 TIMEOUT 900)

function(varve_service_test script class)
  string(TOLOWER service.${class} name)
  add_test(NAME ${name}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/${script}
            ${programs} $<TARGET_FILE:manager-history> ${class})
  set_tests_properties(${name} PROPERTIES ${common} RESOURCE_LOCK usual_ports)
endfunction()
varve_service_test(timers.py Requests)
varve_service_test(timers.py Expiries)
varve_service_test(timers.py Copies)
varve_service_test(operators.py Operators)
varve_service_test(records.py Records)
varve_service_test(people.py Rules)
varve_service_test(people.py Nginx)
set_tests_properties(service.nginx PROPERTIES LABELS long)

add_executable(yard yard.cc)
target_link_libraries(yard PRIVATE varve_flags varve::history varve_tests_ha_schema)
varve_quick_to_compile(yard)
set(mirrors ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/mirrors.py
            $<TARGET_FILE_DIR:varve> $<TARGET_FILE:yard> unused)
add_test(NAME service.mirror COMMAND ${mirrors} --records 40000 --rate 200 --ring 3MiB)
add_test(NAME service.large_mirror COMMAND ${mirrors})
set_tests_properties(service.mirror service.large_mirror PROPERTIES
  ${common} RESOURCE_LOCK usual_ports)
set_tests_properties(service.large_mirror PROPERTIES LABELS long RUN_SERIAL TRUE TIMEOUT 2400)

add_executable(tenants tenants.cc)
varve_embed_schema(tenants tenants.capnp)
target_include_directories(tenants PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(tenants PRIVATE varve_flags varve::varve)
varve_quick_to_compile(tenants)
add_test(NAME service.tenants
  COMMAND ${PROJECT_SOURCE_DIR}/tests/manual/own_ports ${CMAKE_CURRENT_SOURCE_DIR}/tenants.py
          $<TARGET_FILE_DIR:varve> $<TARGET_FILE:tenants> $<TARGET_FILE:manager-history>)
# Go fetches its modules, so this test keeps the machine's network.
add_test(NAME service.generated_client
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/generated_client.py $<TARGET_FILE_DIR:varve>
          $<TARGET_FILE:tenants> unused)
set_tests_properties(service.tenants service.generated_client PROPERTIES
  ${common} RESOURCE_LOCK usual_ports)
set_tests_properties(service.generated_client PROPERTIES LABELS long)

foreach(name workers silent_hosts)
  add_test(NAME service.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${programs})
  set_tests_properties(service.${name} PROPERTIES ${common} LABELS long RUN_SERIAL TRUE)
endforeach()
