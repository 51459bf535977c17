# The status pages of a journal node, with the page itself built in.
set(page ${CMAKE_CURRENT_BINARY_DIR}/page.cc)
add_custom_command(
  OUTPUT ${page}
  COMMAND ${CMAKE_COMMAND} -DINPUT=${CMAKE_CURRENT_SOURCE_DIR}/page.html -DOUTPUT=${page}
          -DFUNCTION=status_page_html
          -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFile.cmake
  DEPENDS page.html ${PROJECT_SOURCE_DIR}/cmake/EmbedFile.cmake
  VERBATIM)

# The HTTP server shares this library, because each further library slows the build.
varve_library(health
  SOURCES *.cc ../../base/http/*.cc ${page}
  LINKS varve_journal varve_base_real varve_base_tls PkgConfig::varve_kj_http)
