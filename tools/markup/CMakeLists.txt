varve_library(markup
  SOURCES
    element.cc
    entry_reader.cc
    json_element.cc
    xml_entries.cc
    xml_sink.cc
  LINKS varve_base EXPAT::EXPAT nlohmann_json::nlohmann_json)
