varve_library(recover
  SOURCES
    chain_search.cc
    dropped_frames.cc
    file_swap.cc
    found_image.cc
    frame_run.cc
    inventory.cc
    journal_folders.cc
    log_rewrite.cc
    plan_text.cc
    recover.cc
    repair_plan.cc
    repair_work.cc
    segment_output.cc
    segment_remains.cc
    small_files.cc
  LINKS varve_damage varve_journal_tools)
