# What the programs share: they find and start each other, and they make man pages and shell
# completion from the description that --help prints.
varve_library(console
  SOURCES
    command_help.cc
    completion.cc
    man_page.cc
    programs.cc
    separate_commands.cc
    subprocess.cc
  LINKS varve_base)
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
