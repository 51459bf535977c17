varve_library(repair_tools
  SOURCES
    backup.cc
    backup_verify.cc
    dropped_frames.cc
    plan_text.cc
    recover.cc
  LINKS varve_view varve_restore varve_health)
target_sources(varve PRIVATE repair_commands.cc)
target_link_libraries(varve PRIVATE varve_repair_tools)
