// The program varve-bench: the command lines of `varve bench`.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "bench/load/append_bench.h"
#include "bench/load/chaos_bench.h"
#include "bench/load/checkpoint_bench.h"
#include "bench/load/cluster_bench.h"
#include "bench/load/failover_bench.h"
#include "bench/load/failover_life.h"
#include "bench/load/image_bench.h"
#include "bench/load/memory_bench.h"
#include "bench/load/network_host.h"
#include "bench/load/packet_switch.h"
#include "bench/load/replay_bench.h"
#include "bench/load/replica_bench.h"
#include "bench/load/service_host.h"
#include "bench/load/store_bench.h"
#include "bench/load/submit_bench.h"
#include "bench/load/takeover_bench.h"
#include "tools/console/exit_status.h"
#include "tools/console/program_main.h"

namespace varve {
namespace {

int exit_status_of(const Result<void>& done) {
  if (!done) fmt::print(stderr, "varve bench: {}\n", done.error().text());
  return done ? kExitFine : kExitFailed;
}

// Declares the command `name`, which runs `run` on a Bench, and the options that all
// benchmarks have.
template <typename Bench>
std::pair<CLI::App*, std::shared_ptr<Bench>> add(CLI::App& group, const std::string& name,
                                                 const std::string& description,
                                                 Result<void> (*run)(const Bench&),
                                                 Command& chosen) {
  CLI::App* command = group.add_subcommand(name, description);
  auto bench = std::make_shared<Bench>();
  command
      ->add_option("--dir", bench->directory,
                   "Directory for the files; created when its parent exists")
      ->required();
  command->add_flag("--json", bench->json, "Print the result as one JSON object on the last line");
  command->callback(
      [bench, run, &chosen] { chosen = [bench, run] { return exit_status_of(run(*bench)); }; });
  return {command, bench};
}

void add_log(CLI::App& group, Command& chosen) {
  CLI::App* log = group.add_subcommand("log", "The edit log");
  log->require_subcommand(1);
  {
    auto [command, bench] =
        add<AppendBench>(*log, "append", "Append transactions, and count those that are durable",
                         run_append_bench, chosen);
    command->add_option("--payload", bench->payload_bytes, "Bytes of a transaction")
        ->capture_default_str();
    command->add_option("--inflight", bench->inflight, "Transactions in flight")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command->add_option("--seconds", bench->seconds, "How long to measure")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command->add_option("--warmup", bench->warmup_seconds, "Seconds of load before the measurement")
        ->check(CLI::NonNegativeNumber)
        ->capture_default_str();
    command->add_option("--threads", bench->threads, "Threads that submit; 0: the engine's own")
        ->capture_default_str();
    command->add_option("--rate", bench->rate, "Open loop: transactions per second; 0: closed loop")
        ->capture_default_str();
    command
        ->add_option("--segment-bytes", bench->segment_bytes,
                     "Size of a segment; 0: room for the whole run")
        ->capture_default_str();
    command->add_flag("!--buffered", bench->direct_io, "Write through the page cache");
  }
  auto [command, bench] = add<ReplayBench>(*log, "replay", "Open a log that is in the page cache",
                                           run_replay_bench, chosen);
  command
      ->add_option("--transactions", bench->transactions,
                   "Number of transactions to write first when there is no log")
      ->capture_default_str();
  command->add_option("--payload", bench->payload_bytes, "Bytes of each of them")
      ->capture_default_str();
  command->add_flag("--rm", bench->rm,
                    "Use transactions of a resource manager, and apply them to its state");
}

void add_store(CLI::App& group, Command& chosen) {
  auto [command, bench] =
      add<StoreBench>(group, "store", "Compare a journal on a store with the store's bare calls",
                      run_store_bench, chosen);
  command->add_option("--server", bench->scheme, "The server to start on loopback")
      ->check(CLI::IsMember({"zk", "s3", "hdfs"}))
      ->required();
  command->add_option("--payload", bench->payload_bytes, "Bytes of a transaction")
      ->check(CLI::Range(1, 4096))
      ->capture_default_str();
  command->add_option("--seconds", bench->seconds, "How long to measure each")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
}

void add_submit(CLI::App& app, CLI::App& group, Command& chosen) {
  auto [command, bench] = add<SubmitBench>(
      group, "submit", "Submit through a standby and through a client, and kill the leader",
      run_submit_bench, chosen);
  command->add_option("--payload", bench->payload_bytes, "Bytes of a transaction")
      ->check(CLI::Range(0, 1 << 20))
      ->capture_default_str();
  command->add_option("--inflight", bench->inflight, "Transactions in flight")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--seconds", bench->seconds, "How long to measure each")
      ->check(CLI::Range(0.1, 3600.0))
      ->capture_default_str();
  command->add_option("--kills", bench->kills, "How often the leader is killed")
      ->capture_default_str();

  command = app.add_subcommand("bench-listener", "A replica that listens")->group("");
  const auto life = std::make_shared<ListenerLife>();
  command->add_option("NAME", life->name)->required();
  command->add_option("DIRECTORY", life->directory)->required();
  command->add_option("JOURNAL", life->journal)->required();
  command->callback(
      [life, &chosen] { chosen = [life] { return exit_status_of(run_listener_life(*life)); }; });
}

void add_image(CLI::App& group, Command& chosen) {
  CLI::App* image = group.add_subcommand("image", "Images of a resource manager's state");
  image->require_subcommand(1);
  const auto options = [](CLI::App* command, const std::shared_ptr<ImageBench>& bench) {
    command->add_option("--applications", bench->applications, "Applications in the state")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command->add_option("--threads", bench->threads, "Worker threads; 0: one for each core")
        ->capture_default_str();
  };
  auto [save, save_bench] = add<ImageBench>(*image, "save", "Save an image to a file and sync it",
                                            run_image_save_bench, chosen);
  options(save, save_bench);
  auto [load, load_bench] = add<ImageBench>(*image, "load", "Load an image from the page cache",
                                            run_image_load_bench, chosen);
  options(load, load_bench);
}

void add_cluster(CLI::App& group, Command& chosen) {
  auto [command, bench] =
      add<ClusterBench>(group, "cluster", "Append to a quorum of real daemons on loopback",
                        run_cluster_bench, chosen);
  command->add_option("--nodes", bench->nodes, "Journal nodes")
      ->check(CLI::Range(1, 9))
      ->capture_default_str();
  command->add_option("--payload", bench->payload_bytes, "Bytes of a transaction")
      ->capture_default_str();
  command->add_option("--inflight", bench->inflight, "Transactions in flight")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--seconds", bench->seconds, "How long to measure")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--warmup", bench->warmup_seconds, "Seconds of load before the measurement")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command->add_option("--rate", bench->rate, "Open loop: transactions per second; 0: closed loop")
      ->capture_default_str();
  command
      ->add_option("--fault", bench->fault,
                   "Then measure for the same time while the last node is killed, stopped, or has "
                   "100 ms slower syncs (strace)")
      ->check(CLI::IsMember({"none", "kill", "stop", "slow"}))
      ->capture_default_str();
  command
      ->add_option("--followers", bench->followers,
                   "Number of readers that follow, to measure how late they see a commit")
      ->capture_default_str();
  command
      ->add_option("--catch-up", bench->catch_up_bytes,
                   "Then kill the last node, write this many bytes, start it, and measure until it "
                   "has caught up; 0: do not")
      ->capture_default_str();
  command
      ->add_option("--segment-bytes", bench->segment_bytes,
                   "Size of a segment; 0: room for the whole run")
      ->capture_default_str();
  command
      ->add_option("--prepared-segments", bench->prepared_segments,
                   "The pool of preallocated segments of each node")
      ->check(CLI::Range(1, 4))
      ->capture_default_str();
  command
      ->add_option("--purge-bytes", bench->purge_bytes,
                   "Make a checkpoint and purge after this many bytes of log; 0: never")
      ->capture_default_str();
  command
      ->add_option("--tls", bench->tls,
                   "Use TLS: a PEM file with a self-signed certificate for localhost, and its key")
      ->check(CLI::ExistingFile)
      ->excludes("--followers", "--catch-up");
  command
      ->add_option("--arbiter", bench->arbiter, "Of two nodes: zk, which is started, or directory")
      ->check(CLI::IsMember({"zk", "directory"}));
  command->add_flag("--distinct", bench->distinct,
                    "Begin each transaction with its number; otherwise all have the same bytes");
  command->add_flag("--turns", bench->turns,
                    "Instead measure once for each line \"IN_FLIGHT SECONDS\" of the input");
}

void add_takeover(CLI::App& group, Command& chosen) {
  auto [command, bench] = add<TakeoverBench>(
      group, "takeover", "Kill the writer of a quorum, and measure a new process's first commit",
      run_takeover_bench, chosen);
  command->add_option("--kills", bench->kills, "How often")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--segment-bytes", bench->segment_bytes, "Size of a segment")
      ->capture_default_str();
  command->add_flag("--after-roll", bench->after_roll, "Kill right after a new segment has begun");
  command->add_option("--writer-of", bench->writer_of)->group("");
}

void add_failover(CLI::App& group, Command& chosen) {
  auto [command, bench] =
      add<FailoverBench>(group, "failover",
                         "Kill the active one of three replicas, and measure until another one "
                         "acknowledges a transaction",
                         run_failover_bench, chosen);
  command->add_option("--kills", bench->kills, "How often")
      ->check(CLI::Range(1, 900))
      ->capture_default_str();
  command->add_option("--applications", bench->applications, "Applications in the state")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command
      ->add_option("--nodes", bench->nodes,
                   "Journal nodes: embedded in the replicas' processes, or apart from them")
      ->check(CLI::IsMember({"embedded", "apart"}))
      ->capture_default_str();
  command->add_option("--rate", bench->rate, "Transactions per second")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--by", bench->by, "What happens to the active one: kill or stop (SIGSTOP)")
      ->check(CLI::IsMember({"kill", "stop"}))
      ->capture_default_str();
  command
      ->add_option("--arbiter", bench->arbiter,
                   "Two replicas instead, with this arbiter: zk, which is started, or directory. "
                   "The standby is disturbed as often as the active one")
      ->check(CLI::IsMember({"zk", "directory"}))
      ->excludes("--nodes");
}

void add_replica(CLI::App& group, Command& chosen) {
  auto [command, bench] = add<ReplicaBench>(
      group, "replica",
      "Measure how late a standby is, how fast it answers reads, what an image costs, and how long "
      "a planned transfer takes",
      run_replica_bench, chosen);
  command->add_option("--applications", bench->applications, "Applications in the state")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--rate", bench->rate, "Transactions per second")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--transfers", bench->transfers, "How often the leader hands over")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--seconds", bench->seconds, "How long to measure each")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
}

void add_chaos(CLI::App& group, Command& chosen) {
  auto [command, bench] =
      add<ChaosBench>(group, "chaos",
                      "Kill, stop and cut off replicas and journal nodes at random, and check that "
                      "nothing is lost and that transactions continue",
                      run_chaos_bench, chosen);
  command->add_option("--seconds", bench->seconds, "How long")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--rate", bench->rate, "Transactions per second")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--seed", bench->seed, "Of the plan; 0: another one each time")
      ->capture_default_str();
}

// The hidden command by which these two start the processes that they kill.
void add_failover_life(CLI::App& app, Command& chosen) {
  CLI::App* command =
      app.add_subcommand("bench-replica", "One life of a benchmark's replica")->group("");
  const auto life = std::make_shared<FailoverLifeOptions>();
  command->add_option("--name", life->name)->required();
  command->add_option("--number", life->number)->required();
  command->add_option("--directory", life->directory)->required();
  command->add_option("--board", life->board)->required();
  command->add_option("--listen", life->listen);
  command->add_option("--arbiter", life->arbiter);
  command->add_option("--applications", life->applications)->required();
  command->add_option("--rate", life->rate)->required();
  command->callback(
      [life, &chosen] { chosen = [life] { return exit_status_of(run_failover_life(*life)); }; });
}

// The hidden commands of bench/hosts.py.
void add_network(CLI::App& app, Command& chosen) {
  CLI::App* command = app.add_subcommand("bench-host", "A replica with its node")->group("");
  const auto host = std::make_shared<NetworkHostOptions>();
  command->add_option("--name", host->name)->required();
  command->add_option("--directory", host->directory)->required();
  command->add_option("--listen", host->listen)->required();
  command->add_option("--rate", host->rate)->check(CLI::PositiveNumber)->required();
  command->add_option("--payload", host->payload_bytes)->required();
  command->callback(
      [host, &chosen] { chosen = [host] { return exit_status_of(run_network_host(*host)); }; });

  command = app.add_subcommand("bench-switch", "The network between such hosts")->group("");
  const auto hosts = std::make_shared<unsigned>();
  command->add_option("--hosts", *hosts)->check(CLI::Range(1, 254))->required();
  command->callback(
      [hosts, &chosen] { chosen = [hosts] { return exit_status_of(run_packet_switch(*hosts)); }; });
}

// The hidden command of bench/service_cluster.py.
void add_service(CLI::App& app, Command& chosen) {
  CLI::App* command = app.add_subcommand("bench-service", "A member, or clients")->group("");
  const auto host = std::make_shared<ServiceHostOptions>();
  command->add_option("--journal", host->journal)->required();
  command->add_option("--keys", host->keys)->check(CLI::PositiveNumber)->required();
  command->add_option("--tls", host->tls);
  command->add_option("--directory", host->directory);
  command->add_option("--node-port", host->node_port);
  command->add_option("--client-port", host->client_port);
  command->add_option("--backup", host->backup);
  command->add_flag("--short-log", host->short_log);
  command->add_flag("--timers", host->has_timers);
  command->add_option("--api-port", host->api_port);
  command->add_option("--io-threads", host->io_threads);
  command->callback(
      [host, &chosen] { chosen = [host] { return exit_status_of(run_service_host(*host)); }; });
}

void add_bench_commands(CLI::App& app, Command& chosen) {
  CLI::App* group = app.add_subcommand(kBenchCommand.name, kBenchCommand.description);
  group->require_subcommand(1);
  add_log(*group, chosen);
  add_image(*group, chosen);
  add_cluster(*group, chosen);
  add_takeover(*group, chosen);
  add_failover(*group, chosen);
  add_replica(*group, chosen);
  add_store(*group, chosen);
  add_submit(app, *group, chosen);
  add_chaos(*group, chosen);
  add_failover_life(app, chosen);
  add_network(app, chosen);
  add_service(app, chosen);
  {
    auto [command, bench] = add<CheckpointBench>(
        *group, "checkpoint", "Append with and without a checkpoint at the same time",
        run_checkpoint_bench, chosen);
    command->add_option("--applications", bench->applications, "Applications in the state")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command
        ->add_option("--inflight", bench->inflight,
                     "Transactions in flight while the maximum rate is measured")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
    command->add_option("--rate", bench->rate, "Transactions per second; 0: half of the maximum")
        ->capture_default_str();
    command->add_option("--seconds", bench->seconds, "How long to measure each")
        ->check(CLI::PositiveNumber)
        ->capture_default_str();
  }
  auto [command, bench] = add<MemoryBench>(
      *group, "memory", "Compare the anonymous memory of an engine with that of the bare state",
      run_memory_bench, chosen);
  command->add_option("--applications", bench->applications, "Applications in the state")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command
      ->add_option("--transactions", bench->transactions,
                   "Further transactions in the log, after those that make the state")
      ->capture_default_str();
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  return varve::separate_main(varve::kBenchCommand, varve::add_bench_commands, argc, argv);
}
