varve_library(repair_tools
  SOURCES *.cc
  EXCEPT repair_commands.cc
  LINKS varve_view varve_restore varve_health)
target_sources(varve PRIVATE repair_commands.cc)
target_link_libraries(varve PRIVATE varve_repair_tools)
