# The commands, and apart from them the command line, which takes long to compile.
varve_library(journal_tools
  SOURCES
    fence_command.cc
    fetch_command.cc
    follow_command.cc
    format_command.cc
    journal_console.cc
    member_commands.cc
    node_details.cc
    shared_status.cc
    status_command.cc
    status_printer.cc
  LINKS varve_query varve_journal varve_base_real nlohmann_json::nlohmann_json)
target_sources(varve PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/journal_command.cc ${CMAKE_CURRENT_SOURCE_DIR}/journal_run.cc)
target_link_libraries(varve PRIVATE varve_journal_tools varve_base_tls)
