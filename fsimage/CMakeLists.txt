varve_library(fsimage
  SOURCES *.cc
  LINKS varve_base PkgConfig::zstd)
