varve_library(restore
  SOURCES
    backup_reading.cc
    chain_search.cc
    file_swap.cc
    found_image.cc
    frame_run.cc
    inventory.cc
    log_rewrite.cc
    repair_plan.cc
    repair_work.cc
    restore.cc
    segment_remains.cc
    small_files.cc
  LINKS varve_backup)
