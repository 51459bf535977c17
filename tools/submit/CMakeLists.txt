target_sources(varve PRIVATE submit_command.cc log_schema.cc reply_printer.cc request_reader.cc)
target_link_libraries(varve PRIVATE varve_ha)
