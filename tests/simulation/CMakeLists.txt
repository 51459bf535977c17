# Each simulation has a folder. Beside them lies what several of them use: faults, and how a seed runs.

# A resource manager with the embedded journal: simulation --seed N replays one seed.
add_library(varve_simulation STATIC
  embedded/digest_ledger.cc embedded/log_audit.cc embedded/random_options.cc embedded/replica_process.cc
  embedded/rotten_images.cc embedded/sim_life.cc embedded/simulation.cc embedded/submission_record.cc
  fault_kinds.cc planned_faults.cc rotten_sector.cc)
target_link_libraries(varve_simulation PUBLIC varve_flags varve_ha varve_base_sim)
add_executable(simulation embedded/main.cc)
target_link_libraries(simulation PRIVATE varve_simulation varve_seed_program)
add_test(NAME simulation.seeds COMMAND simulation --seeds 1..${VARVE_TEST_SEEDS})
set_tests_properties(simulation.seeds PROPERTIES LABELS simulation TIMEOUT 600)

varve_test(simulation SOURCES embedded/simulation_test.cc LINKS varve_simulation LABELS simulation)

# A cluster of journal nodes: cluster_simulation --seed N replays one seed.
add_library(varve_cluster_simulation STATIC
  cluster/busy_spell.cc cluster/cluster_checks.cc cluster/cluster_damage.cc cluster/cluster_end.cc
  cluster/cluster_history.cc cluster/cluster_life.cc cluster/cluster_machines.cc cluster/cluster_members.cc cluster/cluster_node.cc
  cluster/cluster_record.cc cluster/cluster_rm.cc cluster/cluster_simulation.cc cluster/cluster_work.cc
  cluster/count_floors.cc cluster/disk_damage.cc cluster/disk_faults.cc cluster/hold_watch.cc cluster/machine_faults.cc
  cluster/member_changes.cc cluster/network_faults.cc cluster/random_cluster_options.cc
  cluster/reign_changes.cc cluster/rot_everywhere.cc cluster/standings.cc cluster/state_images.cc)
target_link_libraries(varve_cluster_simulation PUBLIC varve_simulation varve_journal)
add_executable(cluster_simulation cluster/main.cc)
target_link_libraries(cluster_simulation PRIVATE varve_cluster_simulation varve_seed_program)
# Other seeds every day.
if(VARVE_SANITIZE)
  add_test(NAME cluster_simulation.rotating_seeds COMMAND cluster_simulation --rotate ${VARVE_TEST_SEEDS})
else()
  add_test(NAME cluster_simulation.rotating_seeds COMMAND cluster_simulation --rotate 1000 --require-counts)
  set(many_seeds_test cluster/many_seeds_test.cc)  # too much for sanitizers
endif()
add_test(NAME cluster_simulation.same_traces_in_every_build COMMAND cluster_simulation --check-hashes ${CMAKE_CURRENT_SOURCE_DIR}/cluster/trace_hashes.txt)
set_tests_properties(cluster_simulation.rotating_seeds cluster_simulation.same_traces_in_every_build PROPERTIES LABELS simulation TIMEOUT 900)
varve_test(cluster_simulation
  SOURCES cluster/cluster_simulation_test.cc cluster/hdfs_client_cases_test.cc cluster/hdfs_node_cases_test.cc
          ${many_seeds_test}
  LINKS varve_cluster_simulation GTest::gmock LABELS simulation)

# Processes on one shared directory: shared_simulation --seed N replays one seed.
add_library(varve_shared_simulation STATIC
  shared/late_disk.cc shared/shared_oracle.cc shared/shared_process.cc shared/shared_simulation.cc shared/shared_world.cc)
target_link_libraries(varve_shared_simulation PUBLIC varve_flags varve_journal varve_base_sim)
add_executable(shared_simulation shared/main.cc)
target_link_libraries(shared_simulation PRIVATE varve_shared_simulation varve_seed_program)
add_test(NAME shared_simulation.seeds COMMAND shared_simulation --seeds 1..${VARVE_TEST_SEEDS})
set_tests_properties(shared_simulation.seeds PROPERTIES LABELS simulation TIMEOUT 600)
varve_test(shared_simulation SOURCES shared/shared_simulation_test.cc LINKS varve_shared_simulation LABELS simulation)

# Replicas that elect by themselves: replica_simulation --seed N replays one seed.
add_executable(replica_simulation replicas/main.cc replicas/replica_checks.cc replicas/replica_simulation.cc)
target_link_libraries(replica_simulation PRIVATE varve_flags varve_ha varve_base_sim varve_seed_program GTest::gmock GTest::gtest)
if(VARVE_SANITIZE)
  add_test(NAME replica_simulation.rotating_seeds COMMAND replica_simulation --rotate ${VARVE_TEST_SEEDS})
else()
  add_test(NAME replica_simulation.rotating_seeds COMMAND replica_simulation --rotate 1000)
endif()
set_tests_properties(replica_simulation.rotating_seeds PROPERTIES LABELS simulation TIMEOUT 1200)
# The longest tests start first, so that none of them runs alone at the end.
set_tests_properties(cluster_simulation.rotating_seeds replica_simulation.rotating_seeds PROPERTIES COST 200)

# The rules of the protocol by name, each in the shortest story that it decides.
varve_test(cluster_rules
  SOURCES rules/append_rules_test.cc rules/choice_rules_test.cc rules/hand_node.cc rules/hostile_body_rules_test.cc rules/image_rules_test.cc rules/lease_rules_test.cc rules/plain_append_rules_test.cc rules/promise_rules_test.cc rules/pull_rules_test.cc rules/settle_rules_test.cc rules/writer_rules_test.cc
  LINKS varve_journal varve_base_sim LABELS simulation)
