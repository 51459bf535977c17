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

varve_library(report_tools
  SOURCES
    browser_pages.cc
    browser_query.cc
    browser_rows.cc
    journal_report.cc
    log_timeline.cc
    page_html.cc
    ${page_sources}
  LINKS varve_history_tools varve_pages)
