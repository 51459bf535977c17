# What stands behind varve/persistent_map.h, varve/record_map.h and varve/record_state.h.
varve_library(records
  SOURCES *.cc
  LINKS varve_base)
