varve_schema(tests_records warehouse.capnp)
pkg_check_modules(capnpc REQUIRED IMPORTED_TARGET capnpc)
varve_test(records
  SOURCES
    canonical_copy_test.cc
    compound_key_test.cc
    key_order_test.cc
    key_function_test.cc
    large_record_test.cc
    map_heap_test.cc
    map_memory_test.cc
    map_slips_test.cc
    message_shape_test.cc
    persistent_map_test.cc
    random_schema_test.cc
    record_lifetime_test.cc
    record_memory_test.cc
    record_overrides_test.cc
    record_range_test.cc
    record_state_test.cc
    schema_change_test.cc
    schema_of_test.cc
    text_key_test.cc
  LINKS varve_records varve_tests_records_schema PkgConfig::capnpc
  LABELS thread)

if(NOT VARVE_SANITIZE)  # a sanitizer has its own operator new, and the compiler says the same
  varve_test(allocations SOURCES allocations_test.cc LINKS varve_records varve_tests_records_schema)
  add_test(NAME records.compiler_errors
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/compiler_errors.py ${CMAKE_CXX_COMPILER}
            -I${PROJECT_SOURCE_DIR}/include -I${PROJECT_BINARY_DIR}/generated
            "-I$<JOIN:$<TARGET_PROPERTY:varve_records,INCLUDE_DIRECTORIES>,;-I>"
    COMMAND_EXPAND_LISTS)
  set_tests_properties(records.compiler_errors PROPERTIES LABELS records TIMEOUT 600)
endif()
