# Each file of the page is built in: report_parts_js() returns page/parts.js.
foreach(file page.css parts.js timeline.js overview.js records.js browser.js)
  string(MAKE_C_IDENTIFIER report_${file} function)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${function}.cc)
  add_custom_command(
    OUTPUT ${source}
    COMMAND ${CMAKE_COMMAND} -DINPUT=${CMAKE_CURRENT_SOURCE_DIR}/page/${file} -DOUTPUT=${source}
            -DFUNCTION=${function} -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFile.cmake
    DEPENDS page/${file} ${PROJECT_SOURCE_DIR}/cmake/EmbedFile.cmake
    VERBATIM)
  list(APPEND page_sources ${source})
endforeach()

varve_library(history_tools
  SOURCES *.cc ${page_sources}
  LINKS varve_console varve_log_tools varve_rm varve_health)
target_link_libraries(varve PRIVATE varve_history_tools)

# varve::history, for users. It has its own copy of the code that libvarve.so hides, and exports
# one function.
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
add_library(varve_history SHARED $<TARGET_OBJECTS:varve_history_tools>)
add_library(varve::history ALIAS varve_history)
target_link_libraries(varve_history
  PRIVATE $<BUILD_INTERFACE:varve_history_tools> INTERFACE varve_shared)
target_link_options(varve_history PRIVATE LINKER:--version-script=${exports})
if(NOT VARVE_SANITIZE)
  target_link_options(varve_history PRIVATE LINKER:--no-undefined)
endif()
set_target_properties(varve_history PROPERTIES
  EXPORT_NAME history LINK_DEPENDS ${exports} LINKER_LANGUAGE CXX
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
install(TARGETS varve_history EXPORT varve)
