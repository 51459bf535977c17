target_sources(varve PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/rm_command.cc)
