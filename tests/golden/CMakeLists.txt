# Real files of every released layout, opened by today's code. write_golden makes those of a new layout; see README.md.
if(NOT TARGET varve OR NOT TARGET varve_rm)
  return()
endif()

add_executable(write_golden write_golden.cc golden_rm.cc)
target_link_libraries(write_golden PRIVATE varve_flags varve_rm varve_tools_test_support)
varve_quick_to_compile(write_golden)

varve_test(golden
  SOURCES golden_program_test.cc golden_rm.cc golden_test.cc
  LINKS varve_rm varve_tools_test_support varve_tests_ha_schema)
