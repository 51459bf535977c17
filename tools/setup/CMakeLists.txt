# `varve cluster`: certificates and configurations.
varve_library(setup
  SOURCES authority.cc cluster_folder.cc cluster_steps.cc drafts.cc host_config.cc
  LINKS varve_journalnode OpenSSL::Crypto)
target_sources(varve PRIVATE setup_commands.cc)
target_link_libraries(varve PRIVATE varve_setup)
