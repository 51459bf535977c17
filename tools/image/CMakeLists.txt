varve_library(image_tools
  SOURCES *.cc
  LINKS varve_view)
