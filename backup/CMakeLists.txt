varve_library(backup
  SOURCES
    backup_audit.cc
    backup_mend.cc
    backup_retention.cc
    backup_round.cc
    copy/history_copy.cc
    copy/image_search.cc
    copy/image_transfer.cc
    copy/stored_intake.cc
    directory_backup.cc
    move/directory_home.cc
    move/directory_target.cc
    move/journal_ends.cc
    move/journal_transfer.cc
    move/old_home.cc
    move/quorum_target.cc
    move/remote_home.cc
    move/shared_home.cc
    move/shared_target.cc
    move/stored_target.cc
    running_backup.cc
    stored_backup.cc
  LINKS varve_journal)
varve_small_batches(varve_backup)

# Only the tools restore and recover, so libvarve does not have this part.
if(VARVE_BUILD_TOOLS)
  add_subdirectory(restore)
  varve_unoptimized_for_tests(restore)
  varve_less_optimized(restore)
endif()
