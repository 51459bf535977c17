# What benchmarks and the demo start for themselves: processes with replicas, journal node daemons,
# and the network between them. The daemons are the program journalnode. This library does not
# depend on that program, because the demo can do without.
varve_library(cluster
  SOURCES *.cc
  LINKS varve_base_real varve_console varve_rm Boost::filesystem)
