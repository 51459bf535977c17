// Three schedulers and a client:   scheduler-replicas DIRECTORY PORT PORT PORT
// Each scheduler has a journal node of its own. Here one process stands for the three machines. The
// client submits a job, the active machine fails, and the client submits another job.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "scheduler.h"
#include "varve/client.h"
#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace {

// The members end in the opposite order: the replica first, and its state last.
struct Machine {
  std::string name;
  std::string address;  // of its replica, for clients
  scheduler::Scheduler state;
  std::unique_ptr<varve::EmbeddedNode> node;
  std::unique_ptr<varve::Replica> replica;
};
using Machines = std::array<Machine, 3>;

// Returns the value, or ends the program with the error.
template <typename T>
T must(varve::Result<T> result) {
  if (result) return std::move(*result);
  std::cerr << "scheduler-replicas: " << result.error().text() << "\n";
  std::quick_exit(EXIT_FAILURE);
}

void start_node(Machine& machine, const std::filesystem::path& directory, const std::string& port) {
  varve::EmbeddedNodeOptions options;
  options.directory = directory / (machine.name + ".node");
  options.listen = "127.0.0.1:" + port;
  options.segment_bytes_max = options.disk_reserve_bytes = 1 << 20;  // small, as the jobs are few
  machine.node = must(varve::EmbeddedNode::start(options));
}

void start_replica(Machine& machine, const std::filesystem::path& directory,
                   const std::string& journal) {
  varve::Options options;
  options.journal = journal;
  options.image_directory = directory / (machine.name + ".images");

  varve::ReplicaOptions roles;
  roles.name = machine.name;
  roles.listen = "127.0.0.1:0";  // on a real machine: its name and a fixed port, with TLS
  roles.active = [&machine](const varve::Reign& reign) {
    std::cerr << machine.name + " is active\n";
    const auto message = varve::make_message<scheduler::Operation>(
        [&](auto operation) { operation.initAddWorker().setName(machine.name); });
    if (const auto added = reign.submit(message.bytes()).get(); !added)
      std::cerr << added.error().text() + "\n";
  };
  roles.standby = [&machine](const varve::Error&) { std::cerr << machine.name + " stops\n"; };

  roles.start_patience = std::chrono::minutes(10);
  machine.replica = must(varve::Replica::start(options, roles, machine.state));
  machine.address = "127.0.0.1:" + std::to_string(machine.replica->port());
}

varve::Committed submit_job(varve::Client& client, const char* command) {
  const auto message = varve::make_message<scheduler::Operation>(
      [&](auto operation) { operation.initSubmitJob().setCommand(command); });
  return must(client.submit(message.bytes()));
}

void print_jobs(const Machine& machine, varve::TxId txid) {
  const varve::View view =
      must(machine.replica->view(varve::AtLeast{txid, std::chrono::minutes(1)}));
  for (const scheduler::Job::Reader job : machine.state.waiting.in(*view.state()))
    std::cout << machine.name << " has " << varve::string_of(job.getCommand()) << "\n";
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) {
    std::cerr << "usage: scheduler-replicas DIRECTORY PORT PORT PORT\n";
    return EXIT_FAILURE;
  }
  const auto directory = std::filesystem::absolute(argv[1]);
  std::filesystem::create_directories(directory);

  Machines machines;
  std::string hosts;
  for (std::size_t i = 0; i < machines.size(); ++i) {
    machines[i].name = "rm" + std::to_string(i + 1);
    start_node(machines[i], directory, argv[2 + i]);
    hosts += ",127.0.0.1:" + std::to_string(machines[i].node->port());
  }
  const std::string journal = "quorum://" + hosts.substr(1) + "/jobs";
  std::cerr << "the journal is " + journal + "\n";
  for (Machine& machine : machines) start_replica(machine, directory, journal);

  const auto client = must(varve::Client::open({.journal = journal}));
  submit_job(*client, "make all");

  Machine& failed = *std::ranges::find(machines, must(client->active_address()), &Machine::address);
  failed.replica.reset();
  failed.node.reset();

  const varve::Committed done = submit_job(*client, "make test");
  for (const Machine& machine : machines)
    if (machine.replica) print_jobs(machine, done.txid);
  return EXIT_SUCCESS;
}
