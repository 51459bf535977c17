# A real server, which `scripts/setup --zookeeper` installs.
find_program(VARVE_JAVA java)
if(NOT TARGET varve_zookeeper OR NOT VARVE_JAVA OR NOT EXISTS /usr/share/java/zookeeper.jar)
  varve_skipped_test(zookeeper.all "there is no ZooKeeper: scripts/setup --zookeeper installs it")
  return()
endif()
varve_test(zookeeper SOURCES electors_test.cc name_service.cc zookeeper_server.cc
           LINKS varve_zookeeper varve_ha varve_process_test_support)
