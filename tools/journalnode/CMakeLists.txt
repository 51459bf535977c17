# The daemon around its node: command line, signals, and messages to systemd.
varve_library(journalnode
  SOURCES *.cc
  EXCEPT main.cc
  LINKS varve_ha varve_console CLI11::CLI11)

add_executable(journalnode main.cc)
target_link_libraries(journalnode PRIVATE varve_flags varve_journalnode)
target_compile_definitions(journalnode PRIVATE VARVE_VERSION="${PROJECT_VERSION}")
set_target_properties(journalnode PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
