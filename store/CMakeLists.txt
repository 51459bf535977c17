varve_library(store
  SOURCES *.cc
  LINKS varve_base)
