varve_library(ha
  SOURCES api/*.cc client/*.cc http/*.cc port/*.cc query/*.cc replica/*.cc roles/*.cc server/*.cc
          state/*.cc state/apply/*.cc state/image/*.cc state/program/*.cc state/submit/*.cc
          state_reads/*.cc timers/*.cc wire/*.cc
  LINKS varve_config varve_backup varve_checkpointer varve_health varve_records varve_base_real
        varve_base_tls varve_json)
