# The program varve. The rooms add their command lines to it, so that a unity build compiles the
# parser's templates once.
add_executable(varve main.cc viewer_commands.cc)
target_link_libraries(varve PRIVATE varve_flags varve_log_tools varve_image_tools)
target_compile_definitions(varve PRIVATE VARVE_VERSION="${PROJECT_VERSION}")
set_target_properties(varve PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

set(rooms console view log image history admin repair submit journalnode setup doctor)
foreach(room ${rooms})
  add_subdirectory(${room})
endforeach()

varve_unoptimized_for_tests(. ${rooms})
# These parse command lines, or wait for nodes and disks.
varve_less_optimized(. console admin repair submit journalnode setup doctor)
