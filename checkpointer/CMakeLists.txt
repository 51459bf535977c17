varve_library(checkpointer
  SOURCES *.cc
  LINKS varve_journal varve_fsimage)
