varve_test(journal
  SOURCES
    admin/interrupted_transfer_test.cc
    admin/journal_transfer_test.cc
    admin/member_change_test.cc
    admin/quorum_survey_test.cc
    quorum/replica_findings_test.cc
    admin/shared_move_test.cc
    framer_test.cc
    journal_url_test.cc
    local/local_journal_test.cc
    node/append_batch_test.cc
    node/connection_limits_test.cc
    node/damaged_copy_test.cc
    node/fence_test.cc
    node/latency_window_test.cc
    node/member_rights_test.cc
    node/node_append_bad_input_test.cc
    node/node_bad_input_test.cc
    node/node_disk_faults_test.cc
    node/node_hanging_disk_test.cc
    node/node_images_test.cc
    node/node_writer_status_test.cc
    node/peer_rights_test.cc
    node/peer_roles_test.cc
    node/scrub_record_test.cc
    node/refusal_log_test.cc
    node/reign_history_test.cc
    node/writer_lease_test.cc
    quorum/boot_history_test.cc
    quorum/commit_notice_test.cc
    quorum/commit_rule_test.cc
    quorum/damage_met_test.cc
    quorum/early_connections_test.cc
    quorum/frame_window_test.cc
    quorum/framed_segments_test.cc
    quorum/known_members_test.cc
    quorum/log_choice_test.cc
    quorum/journal_choice_test.cc
    quorum/member_directory_test.cc
    quorum/quorum_follower_test.cc
    quorum/quorum_journal_test.cc
    quorum/send_window_test.cc
    segment_schema_test.cc
    shared/shared_damage_test.cc
    shared/shared_journal_test.cc
    shared/shared_verifier_test.cc
    wire/broken_stream_test.cc
    wire/receive_buffer_test.cc
    wire/image_stream_test.cc
    wire/stall_guard_test.cc
    wire/stream_channel_test.cc
    wire/stream_head_test.cc
    wire/wire_test.cc
    wire/address_file_test.cc
    disk_accidents_test.cc
    admin/image_progress_test.cc
    quorum/member_tracker_test.cc
    wire/newest_members_test.cc
    wire/node_problems_test.cc
    quorum/full_member_test.cc
    shared/shared_nfs_test.cc
    quorum/election_links_test.cc
    node/node_election_test.cc
    node/inode_record_test.cc
  LINKS varve_backup varve_base_real varve_sim rapidcheck)

varve_test(stored
  SOURCES stored/stored_journal_test.cc stored/stored_layout_test.cc stored/lost_store_test.cc
    stored/weak_store_test.cc
  LINKS varve_journal varve_sim)
if(VARVE_BUILD_TOOLS AND NOT VARVE_SANITIZE)  # tests/store starts the servers
  target_sources(stored_test PRIVATE stored/real_store_test.cc)
  target_link_libraries(stored_test PRIVATE varve_ha varve_process_test_support)
endif()
