# Records as JSON, by their schema: for the tools and for the HTTP interface.
varve_library(json
  SOURCES *.cc
  LINKS varve_records)
if(nlohmann_json_FOUND)
  target_link_libraries(varve_json PRIVATE nlohmann_json::nlohmann_json)
endif()
