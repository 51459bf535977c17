varve_library(markup
  SOURCES element.cc json_element.cc xml_sink.cc
  LINKS varve_base nlohmann_json::nlohmann_json)
