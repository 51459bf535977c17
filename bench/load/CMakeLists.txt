# `varve bench`: the loads that Varve puts on itself.
varve_library(bench
  SOURCES
    append_bench.cc
    bench_command.cc
    bench_options.cc
    bench_report.cc
    chaos_bench.cc
    checkpoint_bench.cc
    closed_loop.cc
    cluster_bench.cc
    commit_times.cc
    failover_bench.cc
    failover_life.cc
    filling.cc
    follower.cc
    image_bench.cc
    load.cc
    load_turns.cc
    machine_limits.cc
    memory_bench.cc
    node_fault.cc
    node_level.cc
    open_loop.cc
    persistent_load.cc
    replay_bench.cc
    replica_bench.cc
    rm_workload.cc
    submitting_threads.cc
    takeover_bench.cc
    writer_watch.cc
  LINKS varve_cluster CLI11::CLI11)
target_link_libraries(varve PRIVATE varve_bench)
