# What the tests of several folders share; not a test itself.
add_library(varve_test_paths STATIC test_paths.cc)
target_compile_features(varve_test_paths PUBLIC cxx_std_23)
target_include_directories(varve_test_paths PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(varve_test_paths PRIVATE
  VARVE_SOURCE_DIR="${PROJECT_SOURCE_DIR}" VARVE_BINARY_DIR="${PROJECT_BINARY_DIR}")
add_library(varve_test_support STATIC crash_walker.cc crash_outcomes.cc)
target_link_libraries(varve_test_support PUBLIC $<BUILD_INTERFACE:varve_flags> varve_sim)
# The main programs of the simulations.
add_library(varve_seed_program STATIC seed_program.cc)
target_link_libraries(varve_seed_program PUBLIC $<BUILD_INTERFACE:varve_flags> fmt::fmt
                                         PRIVATE CLI11::CLI11)
varve_quick_to_compile(varve_seed_program)
if(NOT VARVE_SANITIZE)
  # Seeds allocate much, and take a sixth less time with this allocator. Its version 3.0 crashes on
  # seeds that pass with the C library's allocator and under Valgrind.
  find_library(VARVE_MIMALLOC libmimalloc.so.2)
  if(VARVE_MIMALLOC)
    target_link_libraries(varve_seed_program PUBLIC ${VARVE_MIMALLOC})
  endif()
endif()
