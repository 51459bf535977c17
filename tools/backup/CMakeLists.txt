varve_library(backup SOURCES backup.cc backup_images.cc live_directory.cc restore.cc LINKS varve_recover)
target_sources(varve PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/repair_commands.cc)
target_link_libraries(varve PRIVATE varve_backup)
