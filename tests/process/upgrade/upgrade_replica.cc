// upgrade_replica JOURNAL IMAGES NAME: a replica that submits one transaction after the other while
// it is active. It prints how many were acknowledged to it, and how many its state has.
#include <atomic>
#include <chrono>
#include <iostream>
#include <string>
#include <thread>

#include "base/bytes.h"
#include "tests/library/ledger_machine.h"
#include "varve/replica.h"

int main(int, char** argv) {
  using namespace varve;
  LedgerMachine state;
  Options options;
  options.journal = argv[1];
  options.image_directory = argv[2];
  options.segment_bytes_max = 1u << 20;
  options.log = [](LogLevel, std::string_view line) { std::cout << line << std::endl; };
  ReplicaOptions roles;
  roles.name = argv[3];
  roles.active = [](Reign) { std::cout << "active" << std::endl; };
  const auto replica = Replica::start(options, roles, state);
  if (!replica) return std::cout << replica.error().text() << std::endl, 1;
  for (std::uint64_t acknowledged = 0;;) {
    if ((*replica)->submit(as_bytes(std::string_view("a transaction"))).get()) ++acknowledged;
    std::size_t entries = 0;
    (*replica)->inspect([&] { entries = state.entries().size(); });
    std::cout << "acknowledged " << acknowledged << " of " << entries << std::endl;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}
