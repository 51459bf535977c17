varve_library(ha SOURCES apply_failure.cc apply_queue.cc callback_thread.cc checkpoint_pacer.cc client.cc client_table.cc configured_journal.cc
                      elected_replica.cc election.cc embedded_node.cc engine.cc image_check.cc latest_reads.cc leader.cc live_state.cc log_reader.cc loop_engine.cc member_images.cc memory_journal.cc
                      options.cc published_view.cc quorum_tail.cc reign.cc replica.cc replica_core.cc role_teller.cc standby_images.cc state_checks.cc state_follower.cc state_recovery.cc
                      submit_queue.cc user_completion.cc validation.cc view_publisher.cc
              LINKS varve_checkpointer varve_pages varve_records varve_base_real varve_base_tls)
