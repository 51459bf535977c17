# One executable for each folder; the simulation, crash walker and real-process tests beside them.
# `scripts/test` leaves out the tests with the label `long`. `scripts/test --long` leaves out those
# with the label `quick`, which are long tests with smaller numbers.

# varve_skipped_test(NAME REASON): stands for tests that cannot be built here.
function(varve_skipped_test name reason)
  add_test(NAME ${name} COMMAND sh -c "echo Skipped && echo '${reason}' && exit 77")
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

# Of the copies of a template, the linker keeps that of the first file on its command line. The code
# of tests is not optimized, and its copies would make the seeds take twice as long. So these
# libraries stand before it. The program must link them anyway.
function(varve_optimized_templates program)
  foreach(library ha backup journal fsimage editlog store sim base)
    target_link_options(${program} PRIVATE $<TARGET_FILE:varve_${library}>)
  endforeach()
endfunction()

# The seams' simulated forms: one seed, one thread, repeatable to the byte.
varve_library(sim
  SOURCES
    support/sim/late_disk.cc
    support/sim/paged_bytes.cc
    support/sim/sim_clock.cc
    support/sim/sim_connection.cc
    support/sim/sim_crash.cc
    support/sim/sim_directory.cc
    support/sim/sim_disk.cc
    support/sim/sim_disk_state.cc
    support/sim/sim_fault.cc
    support/sim/sim_file.cc
    support/sim/sim_host_network.cc
    support/sim/sim_inode.cc
    support/sim/sim_listener.cc
    support/sim/sim_machine.cc
    support/sim/sim_machine_clock.cc
    support/sim/sim_names.cc
    support/sim/sim_network.cc
    support/sim/sim_operation.cc
    support/sim/sim_pipe.cc
    support/sim/sim_port.cc
    support/sim/sim_random.cc
    support/sim/sim_route.cc
    support/sim/sim_stream.cc
    support/sim/sim_trace.cc
    support/sim/sim_workers.cc
    support/sim/sim_world.cc
  LINKS varve_base)

# This file adds the folders of both levels, so one that lacks a tool does not hide those below it.
file(GLOB test_folders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS
  */CMakeLists.txt */*/CMakeLists.txt)
foreach(list ${test_folders})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()

# programs_of_FOLDER, for `scripts/test FOLDER`: each program that a command of its tests names.
# The directory of `varve` stands for all programs in it.
foreach(list ${test_folders})
  get_filename_component(folder ${list} DIRECTORY)
  string(REPLACE / _ folder ${folder})
  file(READ ${list} text)
  string(REPLACE "TARGET_FILE_DIR:varve>" "TARGET_FILE:varve TARGET_FILE:journalnode TARGET_FILE:kv
    TARGET_FILE:varve-demo TARGET_FILE:varve-bench TARGET_FILE:varve_manuals" text "${text}")
  string(REGEX MATCHALL "(TARGET_FILE(_DIR)?:|COMMAND )[a-z0-9_-]+" programs "${text}")
  list(TRANSFORM programs REPLACE ".*[: ]" "")
  add_custom_target(programs_of_${folder})
  foreach(program ${programs})
    if(TARGET ${program})
      add_dependencies(programs_of_${folder} ${program})
    endif()
  endforeach()
endforeach()
