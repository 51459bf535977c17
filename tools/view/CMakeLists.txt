# What all viewers and commands share.
varve_library(view
  SOURCES *.cc
  LINKS varve_config varve_json varve_journal varve_base_tls CapnProto::capnp CLI11::CLI11 EXPAT::EXPAT
        nlohmann_json::nlohmann_json varve_rm)
