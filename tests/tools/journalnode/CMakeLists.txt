if(NOT TARGET varve_journalnode)
  return()
endif()
varve_test(journalnode
  SOURCES
    command_line_test.cc
    config_file_test.cc
    daemon_test.cc
    http_pages_test.cc
    http_server_test.cc
    journalnode_process_test.cc
    member_watch_test.cc
    metrics_test.cc
    node_status_test.cc
    option_table_test.cc
    page_hosts_test.cc
    pages_thread_test.cc
    status_json_test.cc
    status_mirror_test.cc
    status_page_test.cc
    tls_network_test.cc
    tls_socket_test.cc
    words_test.cc
    cluster_health_test.cc
    tls_stream_test.cc
    config_edit_test.cc
  LINKS varve_journalnode varve_process_test_support nlohmann_json::nlohmann_json
  LONG StatusPageTest.*)
add_dependencies(journalnode_test journalnode)

add_test(NAME journalnode.alerts_fire COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/alerts_fire)
set_tests_properties(journalnode.alerts_fire PROPERTIES SKIP_RETURN_CODE 77 LABELS long)
