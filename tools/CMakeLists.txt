# The program varve. The rooms add their command lines to it, so that a unity build compiles the
# parser's templates once.
add_executable(varve main.cc viewer_commands.cc)
target_link_libraries(varve PRIVATE varve_flags varve_log_tools varve_image_tools)
target_compile_definitions(varve PRIVATE VARVE_VERSION="${PROJECT_VERSION}")
set_target_properties(varve PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

set(rooms console view log image history admin repair journalnode cluster demo)
foreach(room ${rooms})
  add_subdirectory(${room})
endforeach()

function(varve_optimize level)
  foreach(room ${ARGN})
    get_property(targets DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${room} PROPERTY BUILDSYSTEM_TARGETS)
    set_property(TARGET ${targets} APPEND PROPERTY
      COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:${level}>)
  endforeach()
endfunction()
if(VARVE_SANITIZE)
  # The tests of the tools are short, so compiling takes longer than they do.
  varve_optimize(-O0 . ${rooms})
else()
  # These parse command lines, or wait for nodes and disks. -O1 compiles in two thirds of the time.
  varve_optimize(-O1 . console admin repair journalnode cluster demo)
endif()
