varve_library(history_tools
  SOURCES
    change_printer.cc
    explain.cc
    history_index.cc
    kept_history.cc
    moment.cc
    past_state.cc
    replay.cc
    rm_records.cc
    state_schema.cc
    state_sections.cc
  LINKS varve_tools varve_ha varve_rm nlohmann_json::nlohmann_json)
