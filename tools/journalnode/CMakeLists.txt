# The daemon without its journals: configuration, TLS, signals.
varve_library(journalnode
  SOURCES
    command_line.cc
    config_file.cc
    config_keys.cc
    config_rules.cc
    config_value.cc
    daemon.cc
    daemon_signals.cc
    log_output.cc
    node_options.cc
    printable.cc
    service_notifier.cc
  LINKS varve_base_tls varve_pages varve_console CLI11::CLI11)
target_include_directories(varve_journalnode SYSTEM PRIVATE ${TOMLPLUSPLUS_INCLUDE_DIR})

add_executable(journalnode main.cc)
target_link_libraries(journalnode PRIVATE varve_flags varve_journalnode)
target_compile_definitions(journalnode PRIVATE VARVE_VERSION="${PROJECT_VERSION}")
set_target_properties(journalnode PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
