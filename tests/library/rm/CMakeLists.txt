varve_test(rm
  SOURCES
    canonical_copier_test.cc
    image_test.cc
    rm_state_test.cc
    rm_store_engine_test.cc
    rm_store_replica_test.cc
    rm_store_test.cc
    schema_test.cc
  LINKS varve_rm varve_ha
  LABELS thread)
