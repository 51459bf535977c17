varve_test(ha
  SOURCES
    client_table_test.cc
    client_test.cc
    closed_replica_test.cc
    directory_follower_test.cc
    directory_replica_test.cc
    election_test.cc
    embedded_node_test.cc
    engine_test.cc
    engine_validation_test.cc
    fail_over_test.cc
    journal_kinds_test.cc
    log_reader_test.cc
    member_images_test.cc
    moving_state_test.cc
    numbered_client_test.cc
    options_test.cc
    plain_ports_test.cc
    poison_transaction_test.cc
    quorum_replica_test.cc
    replica_core_test.cc
    replica_test.cc
    role_functions_test.cc
    service_test.cc
    shared_engine_test.cc
    state_checks_test.cc
    submit_queue_test.cc
    unlogged_state_test.cc
    namesake_test.cc failover_log_test.cc
    view_test.cc
    far_commit_test.cc
    latest_reads_test.cc
    reader_groups_test.cc
    replaced_members_test.cc
    replicas_without_nodes_test.cc
    submit_anywhere_test.cc
    used_journal_test.cc
    query_test.cc
    reign_submit_test.cc
    io_threads_test.cc
    gauge_lines_test.cc
  LINKS varve_ha varve_sim
  LABELS thread)

varve_schema(tests_ha books1.capnp books2.capnp crew.capnp jobs.capnp)

# Hosts in the simulation, with one thread.
varve_test(hosts
  SOURCES
    lease_setting_test.cc
    golden_lease_test.cc
    bad_network_test.cc
    readiness_rules_test.cc
    hang_rules_test.cc
    note_election_test.cc
    program_upgrade_test.cc
    program_guards_test.cc
    submission_rules_test.cc
    query_rules_test.cc
    closing_order_test.cc
    full_disk_test.cc
    replica_health_test.cc
    connection_rules_test.cc
    one_journal_test.cc
    out_of_memory_test.cc
    copied_images_test.cc
    host_images_test.cc
    lost_images_test.cc
    checkpoint_bounds_test.cc
  LINKS varve_ha varve_sim varve_tests_ha_schema
  LABELS simulation
  LONG ReplicasInAWeakStore.many_seeds)

# Timers, calls, indexes and watches.
varve_test(crew
  SOURCES client_limits_test.cc record_index_test.cc timer_rules_test.cc timers_test.cc
    watch_rules_test.cc memory_rules_test.cc skip_rules_test.cc state_use_test.cc
    healing_rules_test.cc once_rules_test.cc state_members_test.cc
  LINKS varve_ha varve_sim varve_tests_ha_schema
  LABELS thread
  LONG WatchedRecords.many_seeds)

# The rules of the replica's port once more, with simulated threads for its connections.
add_test(NAME hosts.rules_with_two_io_threads
  COMMAND hosts_test --gtest_brief=1
          --gtest_filter=SubmissionRules.*:QueryRules.*:ConnectionRules.*)
add_test(NAME crew.rules_with_two_io_threads
  COMMAND crew_test --gtest_brief=1 --gtest_filter=TimerRules.*:WatchRules.*:MemoryRules.*)
set_tests_properties(hosts.rules_with_two_io_threads crew.rules_with_two_io_threads PROPERTIES
  ENVIRONMENT VARVE_TEST_IO_THREADS=2 LABELS simulation TIMEOUT 1800)
