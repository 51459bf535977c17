varve_library(log_tools
  SOURCES *.cc
  LINKS varve_view)
