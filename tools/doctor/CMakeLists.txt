# `varve doctor`.
varve_library(doctor
  SOURCES *.cc
  EXCEPT doctor_command.cc
  LINKS varve_view varve_journalnode varve_admin_tools)
target_sources(varve PRIVATE doctor_command.cc)
target_link_libraries(varve PRIVATE varve_doctor)
