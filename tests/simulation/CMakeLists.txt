# Each simulation has a folder. Beside them lies what several of them use: faults, and how a seed runs.
add_library(varve_simulation STATIC
  cluster/busy_spell.cc
  cluster/cluster_checks.cc
  cluster/cluster_damage.cc
  cluster/cluster_end.cc
  cluster/cluster_history.cc
  cluster/cluster_life.cc
  cluster/cluster_machines.cc
  cluster/cluster_members.cc
  cluster/cluster_node.cc
  cluster/cluster_record.cc
  cluster/cluster_rm.cc
  cluster/cluster_simulation.cc
  cluster/cluster_work.cc
  cluster/count_floors.cc
  cluster/disk_damage.cc
  cluster/disk_faults.cc
  cluster/hold_watch.cc
  cluster/machine_faults.cc
  cluster/member_changes.cc
  cluster/network_faults.cc
  cluster/random_cluster_options.cc
  cluster/reign_changes.cc
  cluster/rot_everywhere.cc
  cluster/standings.cc
  cluster/state_images.cc
  fault_kinds.cc
  planned_faults.cc
  rotten_sector.cc
  lost_files.cc)
target_link_libraries(varve_simulation PUBLIC varve_flags varve_ha varve_sim GTest::gmock)
set_target_properties(varve_simulation PROPERTIES VARVE_READS_NO_BYTES ON)

# A cluster of journal nodes. --seed N replays one seed.
add_executable(cluster_simulation cluster/main.cc)
target_link_libraries(cluster_simulation PRIVATE varve_simulation varve_seed_program)
varve_quick_to_compile(cluster_simulation)
varve_optimized_templates(cluster_simulation)

# Two hosts and an arbiter.
varve_test(pair
  SOURCES pair/pair_histories_test.cc pair/pair_of_hosts.cc
  LINKS varve_ha varve_sim
  LABELS simulation)

# varve_seeds(TIER NAME PROGRAM ARGUMENT...): a test of the tier `quick` or `long`. The program itself
# limits the processor time of each seed, which does not depend on how busy the machine is.
function(varve_seeds tier name program)
  add_test(NAME ${program}.${name} COMMAND ${program} ${ARGN})
  set_tests_properties(${program}.${name} PROPERTIES LABELS "simulation;${tier}" TIMEOUT 1800)
endfunction()

# Seeds from VARVE_FIRST_SEED on, in ten tests. One more test judges the sum of their counts.
function(varve_rotating_seeds program seeds)
  foreach(part RANGE 1 10)
    set(file ${CMAKE_CURRENT_BINARY_DIR}/${program}.${part}.counts)
    varve_seeds(long rotating_seeds_${part} ${program}
                --rotate ${seeds} --part ${part} 10 --write-counts ${file})
    set_tests_properties(${program}.rotating_seeds_${part} PROPERTIES FIXTURES_SETUP ${program})
    list(APPEND files ${file})
  endforeach()
  varve_seeds(long rotating_seeds_meet_enough ${program} ${ARGN} --add-counts ${files})
  set_tests_properties(${program}.rotating_seeds_meet_enough PROPERTIES FIXTURES_REQUIRED ${program})
endfunction()

if(VARVE_SANITIZE)  # few seeds, because they are there to be read by the sanitizers
  set(few 4)
  set(many 60)
  varve_seeds(long rotating_seeds cluster_simulation --rotate ${many})
else()
  set(few 60)
  varve_rotating_seeds(cluster_simulation 1000 --require-counts)
  set(many_seeds_test cluster/many_seeds_test.cc)
endif()
varve_seeds(quick few_rotating_seeds cluster_simulation --rotate ${few})

# All kinds of journal, features, faults and the operator's actions together.
if(TARGET varve)
  add_executable(simulate
    lost_files.cc
    rotten_sector.cc
    simulate/actions.cc
    simulate/age.cc
    simulate/apply_failures.cc
    simulate/changes.cc
    simulate/checkers.cc
    simulate/clock_trial.cc
    simulate/copies.cc
    simulate/coverage.cc
    simulate/crowd.cc
    simulate/faults.cc
    simulate/features.cc
    simulate/file_trials.cc
    simulate/health.cc
    simulate/history.cc
    simulate/host.cc
    simulate/image_files.cc
    simulate/image_trials.cc
    simulate/inspections.cc
    simulate/losses.cc
    simulate/main.cc
    simulate/node_trials.cc
    simulate/other_cluster.cc
    simulate/plan.cc
    simulate/process.cc
    simulate/program.cc
    simulate/program_changes.cc
    simulate/queries.cc
    simulate/workers.cc
    simulate/site.cc
    simulate/stage.cc
    simulate/tally.cc
    simulate/tool.cc
    simulate/trials.cc
    simulate/verdicts.cc
    simulate/wrong_address.cc)
  target_link_libraries(simulate
    PRIVATE varve_admin_tools varve_repair_tools varve_ha varve_sim varve_seed_program
            varve_records varve_tests_ha_schema varve_doctor)
  varve_quick_to_compile(simulate)
  varve_optimized_templates(simulate)
  varve_seeds(quick few_seeds simulate --seeds 1..${few})
  if(VARVE_SANITIZE)
    varve_seeds(long rotating_seeds simulate --rotate ${many})
  else()
    varve_rotating_seeds(simulate 2000 --pursue-pairs --require-pairs)
    varve_seeds(quick one_seed_gives_one_history simulate --seeds 1..6 --twice)
    varve_seeds(quick a_leader_comes_before_a_skip_has_ended simulate --seed 208502921)
    # varve_story(NAME PART SEEDS ARGUMENT...): seeds with only this fault, action or trial.
    function(varve_story name part seeds)
      varve_seeds(quick ${name} simulate --seeds 1..${seeds} --set faults=off --set actions=off
                  --set trials=off --set ${part}=on ${ARGN})
    endfunction()
    varve_story(a_late_answer_of_another_cluster_is_no_false_alarm names-are-mended 6
                --set journal=pair --set features=off --steps 60)
    varve_story(a_successor_gets_past_a_bug bug 4)
    varve_story(an_earlier_failure_of_a_replay_hides_no_repeat bug 4 --set journal=store --steps 12)
    varve_story(builds_that_disagree_follow_their_leader builds-disagree 3 --steps 8)
    varve_story(a_lack_of_memory_needs_no_restart memory-returns 4)
    varve_seeds(quick finds_the_loss_without_syncs simulate --seeds 1..3 --sync-is-noop
                --set journal=file --set faults=off --set actions=off --set trials=off)
    set_tests_properties(simulate.finds_the_loss_without_syncs PROPERTIES
      PASS_REGULAR_EXPRESSION "3 seeds, 3 failed")
  endif()
endif()

add_test(NAME cluster_simulation.same_traces_in_every_build
  COMMAND cluster_simulation --check-hashes ${CMAKE_CURRENT_SOURCE_DIR}/cluster/trace_hashes.txt)
set_tests_properties(cluster_simulation.same_traces_in_every_build PROPERTIES
  LABELS simulation TIMEOUT 1800)
varve_long_under_sanitizers(cluster_simulation.same_traces_in_every_build)

varve_test(simulation
  SOURCES
    cluster/cluster_simulation_test.cc
    cluster/hdfs_client_cases_test.cc
    cluster/hdfs_node_cases_test.cc
    ${many_seeds_test}
  LINKS varve_simulation
  LABELS simulation
  LONG ManySeeds.*
  LONG_UNDER_SANITIZERS *.meets_every_kind_of_fault *.one_seed_gives_one_history)

# The rules of the protocol by name, each in the shortest story that it decides.
varve_test(cluster_rules
  SOURCES
    rules/append_rules_test.cc
    rules/choice_rules_test.cc
    rules/hand_node.cc
    rules/hostile_body_rules_test.cc
    rules/image_rules_test.cc
    rules/lease_rules_test.cc
    rules/pair_rules_test.cc
    rules/plain_append_rules_test.cc
    rules/promise_rules_test.cc
    rules/pull_rules_test.cc
    rules/settle_rules_test.cc
    rules/writer_rules_test.cc
  LINKS varve_journal varve_sim
  LABELS simulation)
foreach(program pair_test simulation_test)
  varve_optimized_templates(${program})
endforeach()
