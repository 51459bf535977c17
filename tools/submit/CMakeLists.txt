target_sources(varve PRIVATE submit_command.cc log_schema.cc reply_printer.cc request_reader.cc
                             replica_options.cc state_command.cc)
target_link_libraries(varve PRIVATE varve_ha)
