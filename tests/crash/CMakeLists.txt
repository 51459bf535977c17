varve_test(crash OPTIMIZED
  SOURCES
    checkpoint_crash_test.cc
    damage_crash_test.cc
    digest_ledger.cc
    local_log_crash_test.cc
    log_audit.cc
    replica_process.cc
    shared_journal_crash_test.cc
    submission_record.cc
  LINKS varve_ha varve_sim varve_test_support)
