# The table of options, and the files that people write: configurations and profiles.
varve_library(config
  SOURCES *.cc
  LINKS varve_base)
target_include_directories(varve_config SYSTEM PRIVATE ${TOMLPLUSPLUS_INCLUDE_DIR})
varve_less_optimized(.)
