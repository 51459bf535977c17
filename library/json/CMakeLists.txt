# Records as JSON, by their schema: for the tools and for the HTTP interface.
varve_library(json
  SOURCES *.cc
  LINKS varve_records)
target_include_directories(varve_json SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIR})
