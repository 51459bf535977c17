varve_library(exchange
  SOURCES
    entry_fields.cc
    frame_assembler.cc
    image_export.cc
    image_importer.cc
    import.cc
    import_schema.cc
    imported_segment.cc
    log_export.cc
    log_importer.cc
    new_files.cc
    record_builder.cc
    record_exchange.cc
    renumbering.cc
  LINKS varve_editlog_schema varve_markup varve_tools)
