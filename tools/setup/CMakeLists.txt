# `varve cluster`: certificates and configurations.
varve_library(setup
  SOURCES *.cc
  EXCEPT setup_commands.cc
  LINKS varve_journalnode varve_base_tls OpenSSL::Crypto)
target_sources(varve PRIVATE setup_commands.cc)
target_link_libraries(varve PRIVATE varve_setup)
