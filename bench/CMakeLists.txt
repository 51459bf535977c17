# Benchmarks that need further packages (scripts/setup --bench). -DVARVE_BUILD_BENCH=ON builds them.
# bench/run builds and runs all of them.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# The limits of the machine.
foreach(limit append_io fanout)
  add_executable(limit_${limit} limits/${limit}.cpp)
  target_link_libraries(limit_${limit} PRIVATE PkgConfig::xxhash Threads::Threads)
endforeach()
target_link_libraries(limit_fanout PRIVATE OpenSSL::SSL)
add_executable(limit_tls_echo limits/tls_echo.cc)
target_link_libraries(limit_tls_echo PRIVATE varve_flags OpenSSL::SSL)

# Other stores that do the same work.
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
add_executable(peer_etcd peers/etcd_puts.cc peers/etcd_connection.cc)
target_link_libraries(peer_etcd
  PRIVATE varve_flags PkgConfig::nghttp2 OpenSSL::SSL Threads::Threads)
add_executable(peer_etcd_workers peers/etcd_workers.cc)
target_link_libraries(peer_etcd_workers
  PRIVATE varve_flags PkgConfig::nghttp2 OpenSSL::SSL Threads::Threads)
add_executable(peer_http peers/http_posts.cc)
target_link_libraries(peer_http PRIVATE varve_flags OpenSSL::SSL)
add_executable(peer_fleet peers/fleet.cc)
target_link_libraries(peer_fleet PRIVATE varve_flags OpenSSL::SSL fmt::fmt Threads::Threads)
add_dependencies(peer_fleet fleet_manager)
set_target_properties(churn_server file_tree width_maps width_service
  PROPERTIES EXCLUDE_FROM_ALL OFF)
find_library(VARVE_ZOOKEEPER zookeeper_mt REQUIRED)
add_executable(peer_zookeeper peers/zookeeper_sets.cc)
target_compile_definitions(peer_zookeeper PRIVATE THREADED)  # declares the synchronous calls
target_link_libraries(peer_zookeeper PRIVATE varve_flags ${VARVE_ZOOKEEPER} Threads::Threads)
# The precompiled headers would make them need KJ.
set_target_properties(
  limit_tls_echo peer_etcd peer_etcd_workers peer_http peer_zookeeper peer_fleet
  PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
