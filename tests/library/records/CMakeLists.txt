varve_schema(tests_records warehouse.capnp)
pkg_check_modules(capnpc REQUIRED IMPORTED_TARGET capnpc)
varve_test(records
  SOURCES
    compound_key_test.cc
    key_order_test.cc
    key_function_test.cc
    map_heap_test.cc
    map_memory_test.cc
    map_slips_test.cc
    message_shape_test.cc
    persistent_map_test.cc
    random_schema_test.cc
    record_lifetime_test.cc
    record_memory_test.cc
    record_overrides_test.cc
    record_state_test.cc
    schema_change_test.cc
    schema_of_test.cc
    text_key_test.cc
  LINKS varve_records varve_tests_records_schema PkgConfig::capnpc
  LABELS thread)
