varve_library(store
  SOURCES
    directory_store.cc
    store.cc
    store_address.cc
  LINKS varve_base)
