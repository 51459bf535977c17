varve_schema(tests_state_reads shop.capnp)
varve_test(state_reads
  SOURCES change_rules_test.cc changes_test.cc proxy_user_test.cc records_test.cc
          state_wire_test.cc
  LINKS varve_ha varve_sim varve_tests_ha_schema varve_tests_state_reads_schema
  LABELS thread)
