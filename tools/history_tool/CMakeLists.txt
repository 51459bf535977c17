varve_library(history_commands
  SOURCES history_commands.cc
  LINKS varve_report_tools varve_view_command)
target_link_libraries(varve PRIVATE varve_history_commands)

# varve::history, for users. It has its own copy of the code that libvarve.so hides, and exports
# one function.
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
add_library(varve_history SHARED $<TARGET_OBJECTS:varve_history_commands>)
add_library(varve::history ALIAS varve_history)
target_link_libraries(varve_history
  PRIVATE $<BUILD_INTERFACE:varve_history_commands> INTERFACE varve_shared)
target_link_options(varve_history PRIVATE LINKER:--version-script=${exports})
if(NOT VARVE_SANITIZE)
  target_link_options(varve_history PRIVATE LINKER:--no-undefined)
endif()
set_target_properties(varve_history PROPERTIES
  EXPORT_NAME history LINK_DEPENDS ${exports} LINKER_LANGUAGE CXX
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
install(TARGETS varve_history EXPORT varve)
