varve_library(demo
  SOURCES
    demo.cc
    demo_directory.cc
    demo_options.cc
    disturbance_plan.cc
    disturber.cc
    dying_nodes.cc
    judge.cc
    life.cc
    live_display.cc
    pair_chaos.cc
    reign_judge.cc
    reign_work.cc
    replica_demo.cc
    replica_host.cc
    replica_life.cc
    sequence.cc
    shell_words.cc
    state_hash.cc
    state_model.cc
  LINKS varve_cluster varve_rm varve_ha Boost::filesystem)

add_executable(varve-demo main.cc)
target_link_libraries(varve-demo PRIVATE varve_flags varve_demo CLI11::CLI11)
set_target_properties(varve-demo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
