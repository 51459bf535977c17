varve_library(backup
  SOURCES *.cc copy/*.cc move/*.cc
  LINKS varve_journal)

# Only the tools restore and recover, so libvarve does not have this part.
if(VARVE_BUILD_TOOLS)
  add_subdirectory(restore)
  varve_unoptimized_for_tests(restore)
  varve_less_optimized(restore)
endif()
