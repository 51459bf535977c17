# What the programs share: they read command lines in one way, find and start each other, and make
# man pages and shell completion from the description that --help prints.
varve_library(console
  SOURCES *.cc
  EXCEPT manual_commands.cc
  LINKS varve_config)
target_sources(varve PRIVATE manual_commands.cc)
target_link_libraries(varve PRIVATE varve_console)

if(CMAKE_CROSSCOMPILING)
  return()  # the programs must run to describe themselves
endif()
set(share ${PROJECT_BINARY_DIR}/share)
add_custom_command(
  OUTPUT ${share}/man/man1/varve.1
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/write_manuals $<TARGET_FILE_DIR:varve> ${share}
  DEPENDS varve varve-demo varve-bench journalnode write_manuals
  VERBATIM)
add_custom_target(varve_manuals ALL DEPENDS ${share}/man/man1/varve.1)
install(DIRECTORY ${share}/ DESTINATION ${CMAKE_INSTALL_DATAROOTDIR})
