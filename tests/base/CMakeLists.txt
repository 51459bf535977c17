# An interface for Cap'n Proto RPC over the simulated network.
varve_schema(tests_base echo.capnp)

varve_test(base
  SOURCES
    address_race_test.cc
    backoff_test.cc
    buffer_cache_test.cc
    bytes_test.cc
    check_test.cc
    confidential_test.cc
    crash_walker_test.cc
    dial_limiter_test.cc
    digest_test.cc
    drop_guard_test.cc
    error_test.cc
    gradual_removal_test.cc
    host_names_test.cc
    host_port_test.cc
    huge_page_buffer_test.cc
    kj_error_test.cc
    loop_mailbox_test.cc
    loop_thread_test.cc
    new_owner_test.cc usable_resources_test.cc
    memory_facts_test.cc
    paged_bytes_test.cc
    path_test.cc
    patience_test.cc
    peer_user_test.cc
    real_disk_test.cc
    real_seams_test.cc
    sim_disk_fault_test.cc
    sim_disk_test.cc
    sim_link_test.cc
    sim_machine_test.cc
    sim_network_fault_test.cc
    sim_network_test.cc
    sim_rpc_test.cc
    sim_trace_test.cc
    sim_world_test.cc
    socket_stream_test.cc
    text_comparison_test.cc
    task_test.cc
    thread_pool_test.cc
    known_addresses_test.cc
    host_process_test.cc
    lost_path_test.cc
    disk_contract_test.cc
  LINKS varve_test_support varve_sim varve_base_real varve_base_tls varve_tests_base_schema
        CapnProto::capnp-rpc
  LABELS thread)
