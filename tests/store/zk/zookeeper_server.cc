#include "tests/store/zk/zookeeper_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>

namespace varve {
namespace {

sockaddr_in loopback(unsigned port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// One that is free now.
unsigned free_port() {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof(address);
  EXPECT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  ::close(listener);
  return ntohs(address.sin_port);
}

bool listens(unsigned port) {
  const int client = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address = loopback(port);
  const int connected =
      ::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  ::close(client);
  return connected == 0;
}

Launch server(const std::string& directory, unsigned port) {
  const std::string configuration = directory + "/zoo.cfg";
  std::ofstream(configuration) << "clientPortAddress=127.0.0.1\nclientPort=" << port
                               << "\ndataDir=" << directory << "\ntickTime=500\n";
  return {
      .command = {find_program("java"), "-cp", "/etc/zookeeper/conf:/usr/share/java/zookeeper.jar",
                  "-Dzookeeper.jmx.log4j.disable=true", "-Dzookeeper.admin.enableServer=false",
                  "org.apache.zookeeper.server.ZooKeeperServerMain", configuration},
      .environment = {}};
}

}  // namespace

ZooKeeperServer::ZooKeeperServer() : ZooKeeperServer(free_port()) {}

ZooKeeperServer::ZooKeeperServer(unsigned port)
    : port_(port), process_(server(directory_.path(), port_)) {
  EXPECT_TRUE(process_.wait_until([this] { return listens(port_); })) << process_.output();
}

}  // namespace varve
