# Real processes: writers and journal nodes that are killed, stopped, cut off, failed by their system
# calls, and lose their power.
add_library(varve_process_test_support STATIC
  child_process.cc loop_mount.cc number_set_machine.cc outside_record.cc reconcile.cc)
target_link_libraries(varve_process_test_support PUBLIC varve_flags varve_base varve_sim)
if(TARGET varve_console)
  target_link_libraries(varve_process_test_support PUBLIC varve_console)
else()  # a build without the tools
  target_sources(varve_process_test_support PRIVATE ../../tools/console/subprocess.cc)
endif()

# Sanitizers are for what runs within one process. These tests run the daemons as they are shipped.
if(VARVE_SANITIZE OR NOT TARGET journalnode)
  return()
endif()

add_executable(crash_writer crash_writer.cc)
target_link_libraries(crash_writer PRIVATE varve_process_test_support varve_ha)
add_executable(cluster_writer cluster_writer.cc member_levels.cc number_submitter.cc)
target_link_libraries(cluster_writer PRIVATE varve_process_test_support varve_journal varve_base_real)
add_executable(submit_host submit_host.cc)
target_link_libraries(submit_host PRIVATE varve_flags varve_ha)
varve_quick_to_compile(crash_writer cluster_writer submit_host)
add_library(no_dsync MODULE no_dsync.cc)
add_library(hanging_disk_calls MODULE hanging_disk_calls.cc)

varve_test(process
  SOURCES
    upgrade/upgrade_test.cc
    cluster_disks.cc
    journal_daemon.cc
    log_directories.cc
    network_lab.cc
    cluster_disk_test.cc
    cluster_kill_test.cc
    cluster_network_test.cc
    cluster_power_loss_test.cc
    cluster_stop_test.cc
    cluster_system_call_test.cc
    cluster_test.cc
    disk_test.cc
    hanging_disk_test.cc
    kill_test.cc
    power_loss_test.cc
    refused_test.cc
    shutdown_test.cc
    submit_test.cc
    system_call_test.cc
    writer_test.cc
  LINKS varve_process_test_support varve_journal varve_base_real varve_cluster
  LABELS process
  # All but the last one need root.
  LONG ClusterDiskTest.* ClusterNetworkTest.* ClusterPowerLossTest.* LoopDiskTest.* PowerLossTest.*
       ShutdownTest.* DiskTest.*_is_refused_in_one_line
       WritingHosts.also_after_forty_faults)
add_dependencies(process_test crash_writer cluster_writer no_dsync hanging_disk_calls varve
                 varve-bench journalnode next_journalnode upgrade_replica next_upgrade_replica
                 submit_host)

set(here ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME chaos.twenty_seconds COMMAND ${here}/chaos $<TARGET_FILE:varve> 20)
add_test(NAME chaos.three_minutes COMMAND ${here}/chaos $<TARGET_FILE:varve> 180)
add_test(NAME bench.takeovers_and_turns COMMAND ${here}/quorum_benchmarks $<TARGET_FILE:varve>)
add_test(NAME process.network_faults COMMAND ${here}/network_faults $<TARGET_FILE:varve-bench>)
add_test(NAME soak.thirty_minutes
  COMMAND ${PROJECT_SOURCE_DIR}/bench/soak.py ${PROJECT_BINARY_DIR} 1800)
set_tests_properties(soak.thirty_minutes PROPERTIES
  LABELS "process;long" TIMEOUT 2400 RUN_SERIAL ON)
set_tests_properties(process.network_faults PROPERTIES
  LABELS "process;long" TIMEOUT 600 SKIP_RETURN_CODE 77)
set_tests_properties(chaos.twenty_seconds PROPERTIES LABELS "process;quick" TIMEOUT 600)
set_tests_properties(chaos.three_minutes PROPERTIES LABELS "process;long" TIMEOUT 900)
set_tests_properties(bench.takeovers_and_turns PROPERTIES LABELS process TIMEOUT 600)
