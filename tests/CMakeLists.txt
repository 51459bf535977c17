# One executable for each folder; the simulation, crash walker and real-process tests beside them.
# `scripts/test` leaves out the tests with the label `long`. `scripts/test --long` leaves out those
# with the label `quick`, which are long tests with smaller numbers.
file(GLOB test_folders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${test_folders})
  get_filename_component(folder ${list} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
