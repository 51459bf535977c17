varve_library(admin_tools
  SOURCES *.cc
  EXCEPT ha_command.cc journal_command.cc election_timeout_option.cc rm_command.cc
  LINKS varve_log_tools varve_health varve_ha)
target_sources(varve PRIVATE ha_command.cc journal_command.cc rm_command.cc election_timeout_option.cc)
target_link_libraries(varve PRIVATE varve_admin_tools)
