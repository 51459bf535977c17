target_sources(varve PRIVATE submit_command.cc)
target_link_libraries(varve PRIVATE varve_ha)
