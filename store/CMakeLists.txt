varve_library(store
  SOURCES
    directory_store.cc
    resending_store.cc
    store.cc
    store_address.cc
    store_contract.cc
    store_fitness.cc
    mount_flaws.cc
  LINKS varve_base)
