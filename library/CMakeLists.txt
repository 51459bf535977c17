varve_library(ha
  SOURCES *.cc api/*.cc http/*.cc port/*.cc query/*.cc state/*.cc submit/*.cc timers/*.cc
  LINKS varve_config varve_backup varve_checkpointer varve_health varve_records varve_base_real
        varve_base_tls varve_json)
