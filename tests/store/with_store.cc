// with_store zk|s3|hdfs COMMAND...: runs the command while a real server runs on loopback.
// VARVE_TEST_STORE has an address on it. The exit status is the command's, or 77 without a server.
#include <fstream>
#include <iostream>

#include "bench/cluster/store_server.h"
#include "tests/support/temp_directory.h"
#include "tools/console/subprocess.h"

int main(int argc, char** argv) try {
  if (argc < 3) throw std::runtime_error("usage: with_store zk|s3|hdfs COMMAND...");
  const varve::TempDirectory directory;
  const auto server = varve::StoreServer::start(argv[1], directory.path());
  if (!server && server.error().code() == varve::ErrorCode::kNotFound) {
    std::cout << "Skipped\n" << server.error().text() << "\n";
    return 77;
  }
  if (!server) {
    std::cerr << std::ifstream(directory.path("server.log")).rdbuf();
    std::cerr.clear();
    throw std::runtime_error(server.error().text());
  }
  std::vector<std::string> words = {"env", "VARVE_TEST_STORE=" + (*server)->address("test")};
  words.insert(words.end(), argv + 2, argv + argc);
  auto command = varve::Subprocess::start({.program = "/usr/bin/env", .words = words});
  if (!command) throw std::runtime_error(command.error().text());
  return command->wait();
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 1;
}
