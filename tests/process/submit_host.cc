// submit_host NAME DIRECTORY ADDRESS JOURNAL: a journal node, a replica that forwards, and a
// writer, for submit_test.cc. ADDRESS is the one under which others reach its submissions. It
// prints the ports of its node and of its replica, and then each transaction that is acknowledged.
#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "base/bytes.h"
#include "bench/load/counting_machine.h"
#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace {

void say(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

template <typename T>
T or_end(varve::Result<T> result) {
  if (result) return std::move(*result);
  say("failed: " + result.error().text());
  std::quick_exit(EXIT_FAILURE);
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 5) return 2;
  const std::string name = argv[1];
  const std::string directory = argv[2];
  varve::EmbeddedNodeOptions own;
  own.directory = directory + ".node";
  own.listen = "127.0.0.1:0";
  own.segment_bytes_max = own.disk_reserve_bytes = 1U << 20;
  const auto node = or_end(varve::EmbeddedNode::start(own));
  say(fmt::format("node {}", node->port()));

  varve::Options options;
  options.journal = argv[4];
  options.image_directory = directory + ".images";
  varve::ReplicaOptions roles;
  roles.name = name;
  roles.listen = "127.0.0.1:0";
  roles.address = argv[3];
  roles.forward = roles.format_if_empty = true;
  roles.start_patience = roles.forward_patience = std::chrono::minutes(10);
  varve::CountingMachine state;
  const auto replica = or_end(varve::Replica::start(options, roles, state));
  say(fmt::format("replica {}", replica->port()));

  for (std::uint64_t number = 1;; ++number) {
    const std::string text = fmt::format("{} {}", name, number);
    replica->submit(varve::as_bytes(text), [&, text](varve::Result<varve::Committed> done) {
      const varve::TxId txid = or_end(std::move(done)).txid;
      say(replica->view().txid() >= txid ? "done " + text : "failed: no view of " + text);
    });
    if (number % 4 == 0) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}
