# Entry points for every parser. An ordinary test runs them on golden files. With
# -DVARVE_BUILD_FUZZ=ON (preset `fuzz`, clang) the target `fuzzers` makes a libFuzzer program of
# each, and scripts/fuzz runs them.
if(NOT TARGET varve_view OR NOT TARGET varve_rm)
  return()
endif()

add_library(varve_fuzz STATIC
  entry_points.cc
  http_surface.cc
  image_parsers.cc
  inputs.cc
  log_parsers.cc
  node_seeds.cc
  node_surface.cc
  record_parsers.cc
  reseal_image.cc
  reseal_log.cc
  reseal_stream.cc
  seeds.cc
  submit_surface.cc
  wire_parsers.cc)
target_link_libraries(varve_fuzz PUBLIC
  varve_flags varve_rm varve_ha varve_tools_test_support nlohmann_json::nlohmann_json)

varve_test(fuzz SOURCES entry_points_test.cc LINKS varve_fuzz)

# With the address sanitizer the long test runs for a minute.
add_executable(mutant_fuzzer mutant_fuzzer.cc)
target_link_libraries(mutant_fuzzer PRIVATE varve_fuzz CLI11::CLI11)
if(NOT VARVE_BUILD_FUZZ)
  varve_quick_to_compile(varve_fuzz mutant_fuzzer)
endif()
set(VARVE_FUZZ_SECONDS 5)
if(VARVE_SANITIZE MATCHES "address")
  set(VARVE_FUZZ_SECONDS 60)
endif()
add_test(NAME fuzz.mutants COMMAND mutant_fuzzer --seconds ${VARVE_FUZZ_SECONDS})
add_test(NAME fuzz.few_mutants COMMAND mutant_fuzzer --seconds 5)
set_tests_properties(fuzz.mutants PROPERTIES LABELS long TIMEOUT 600)
set_tests_properties(fuzz.few_mutants PROPERTIES LABELS quick TIMEOUT 600)

if(VARVE_BUILD_FUZZ)
  add_executable(write_seeds write_seeds.cc)
  target_link_libraries(write_seeds PRIVATE varve_fuzz)
  add_custom_target(fuzzers DEPENDS write_seeds)
  foreach(entry frame segment slot version control image toc chunk schema record operations stream
                node answers members stored submit http)
    add_executable(fuzz_${entry} libfuzzer_main.cc)
    target_compile_definitions(fuzz_${entry} PRIVATE VARVE_FUZZ_ENTRY="${entry}")
    target_link_libraries(fuzz_${entry} PRIVATE varve_fuzz)
    target_link_options(fuzz_${entry} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzzers fuzz_${entry})
  endforeach()
endif()
