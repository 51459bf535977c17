varve_library(demo
  SOURCES *.cc
  EXCEPT main.cc
  LINKS varve_cluster varve_rm varve_ha Boost::filesystem)

add_executable(varve-demo main.cc)
target_link_libraries(varve-demo PRIVATE varve_flags varve_demo CLI11::CLI11)
set_target_properties(varve-demo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
