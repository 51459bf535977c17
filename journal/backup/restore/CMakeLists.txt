varve_library(restore
  SOURCES *.cc
  LINKS varve_backup)
