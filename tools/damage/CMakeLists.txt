varve_library(damage
  SOURCES located_findings.cc recovery_record.cc segment_sweep.cc
  LINKS varve_editlog)
target_link_libraries(varve_tools PUBLIC varve_damage)
