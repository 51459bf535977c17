# `varve cluster`: certificates and configurations.
varve_library(setup
  SOURCES authority.cc cluster_folder.cc
  LINKS varve_journalnode OpenSSL::Crypto)
target_sources(varve PRIVATE setup_commands.cc)
target_link_libraries(varve PRIVATE varve_setup)
