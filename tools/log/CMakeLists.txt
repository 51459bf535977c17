varve_library(log_tools
  SOURCES
    count_table.cc
    frame_assembler.cc
    log_cat.cc
    log_counts.cc
    log_diff.cc
    log_export.cc
    log_follow.cc
    log_importer.cc
    log_stat.cc
    log_verify.cc
    recovery_printer.cc
    renumbering.cc
    text_pattern.cc
    wanted_frames.cc
  LINKS varve_view)
