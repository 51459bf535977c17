# The same sources as this version and as the next one, which reads logs of a higher level.
# upgrade_test.cc is a part of process_test.
if(VARVE_SANITIZE OR NOT TARGET journalnode)
  return()
endif()
add_executable(next_journalnode ${PROJECT_SOURCE_DIR}/tools/journalnode/main.cc next_level.cc)
target_link_libraries(next_journalnode PRIVATE varve_flags varve_journalnode)
target_compile_definitions(next_journalnode PRIVATE VARVE_VERSION="next")

add_executable(upgrade_replica upgrade_replica.cc)
add_executable(next_upgrade_replica upgrade_replica.cc next_level.cc)
foreach(replica upgrade_replica next_upgrade_replica)
  target_link_libraries(${replica} PRIVATE varve_flags varve_ha)
endforeach()
varve_quick_to_compile(next_journalnode upgrade_replica next_upgrade_replica)
