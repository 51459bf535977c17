# The files that people write: the configuration of a node or a service, and profiles.
varve_library(config
  SOURCES
    config_edit.cc
    config_file.cc
    config_keys.cc
    config_rules.cc
    config_value.cc
    file_watch.cc
    profile.cc
    toml_file.cc
  LINKS varve_base)
target_include_directories(varve_config SYSTEM PRIVATE ${TOMLPLUSPLUS_INCLUDE_DIR})
varve_less_optimized(.)
