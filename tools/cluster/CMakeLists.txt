# What benchmarks and the demo start for themselves: processes with replicas, journal node daemons,
# and the network between them. The daemons are the program journalnode. This library does not
# depend on that program, because the demo can do without.
varve_library(cluster
  SOURCES
    connection_owner.cc
    csv_reader.cc
    cuttable_network.cc
    journal_chores.cc
    local_cluster.cc
    node_process.cc
    pair_chores.cc
    process_usage.cc
    replica_board.cc
    replica_child.cc
    replica_reporter.cc
    replica_service.cc
    shared_memory.cc
    trace.cc
    trace_generator.cc
    trace_replay.cc
    wait_until.cc
    store_server.cc
  LINKS varve_base_real varve_console varve_rm Boost::filesystem)
