// The program varve-demo: `varve demo`, and the hidden commands of the processes that it kills.
#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>

#include "bench/demo/demo.h"
#include "bench/demo/life.h"
#include "bench/demo/replica_demo.h"
#include "bench/demo/replica_life.h"
#include "store/store_address.h"
#include "tools/console/exit_status.h"
#include "tools/console/program_main.h"

namespace varve {
namespace {

int complain(const Error& error) {
  std::cerr << "varve: " << error.text() << "\n";
  return kExitFailed;
}

// A take-over on a store waits for a lease, so that demo has each disturbance only once.
constexpr std::uint64_t kStoreDemoKills = 6;
constexpr std::uint64_t kStoreDemoTransactions = 200'000;

bool names_a_store(const std::string& journal) {
  return journal == "zk" || journal == "s3" || journal == "hdfs" || has_store_scheme(journal);
}

// Says what is wrong; empty: nothing.
std::string check_demo_journal(const std::string& journal) {
  if (journal == "embedded" || journal == "quorum" || names_a_store(journal)) return "";
  return without_keys(journal) + " is not embedded, quorum, zk, s3, hdfs or the address of a store";
}

Result<bool> run_chosen_demo(DemoOptions options, const CLI::App& command) {
  if (options.machines == 2) return run_pair_demo(options);
  if (options.chaos_s > 0 || !options.arbiter.empty())
    return fail(ErrorCode::kInvalidArgument, "--chaos and --arbiter need --machines 2");
  if (!names_a_store(options.journal))
    return options.embedded || !options.journal.empty() ? run_demo(options)
                                                        : run_replica_demo(options);
  if (options.embedded) return fail(ErrorCode::kInvalidArgument, "--embedded uses no store");
  if (command.count("--kills") == 0) options.kills = kStoreDemoKills;
  if (command.count("--transactions") == 0) options.transactions = kStoreDemoTransactions;
  return run_store_demo(options);
}

// The hidden commands that the demo uses to start the processes that it kills.
void add_life_command(CLI::App& app, Command& chosen) {
  CLI::App* command =
      app.add_subcommand("demo-life", "One life of the demo's resource manager")->group("");
  const auto options = std::make_shared<DemoLifeOptions>();
  command->add_option("--directory", options->directory)->required();
  command->add_option("--counters", options->counters)->required();
  command->add_option("--journal", options->journal)->required();
  command->add_option("--trace", options->trace);
  command->add_option("--transactions", options->transactions)->required();
  command->add_option("--window", options->window)->required();
  command->add_option("--seed", options->seed)->required();
  command->final_callback([options, &chosen] {
    chosen = [options] {
      const Result<void> lived = run_life(*options);
      return lived ? kExitFine : complain(lived.error());
    };
  });
}

void add_replica_command(CLI::App& app, Command& chosen) {
  CLI::App* command =
      app.add_subcommand("demo-replica", "One life of one of the demo's replicas")->group("");
  const auto options = std::make_shared<DemoReplicaOptions>();
  command->add_option("--name", options->name)->required();
  command->add_option("--number", options->number)->required();
  command->add_option("--directory", options->directory)->required();
  command->add_option("--board", options->board)->required();
  command->add_option("--journal", options->journal)->required();
  command->add_option("--trace", options->trace);
  command->add_option("--transactions", options->transactions)->required();
  command->add_option("--window", options->window)->required();
  command->add_option("--seed", options->seed)->required();
  command->add_option("--rate", options->rate)->required()->check(CLI::PositiveNumber);
  command->add_option("--arbiter", options->arbiter);
  command->final_callback([options, &chosen] {
    chosen = [options] {
      const Result<void> lived = run_replica_life(*options);
      return lived ? kExitFine : complain(lived.error());
    };
  });
}

void add_demo_commands(CLI::App& app, Command& chosen) {
  CLI::App* command = app.add_subcommand(kDemoCommand.name, kDemoCommand.description);
  const auto options = std::make_shared<DemoOptions>();
  command->add_flag("--embedded", options->embedded,
                    "only one resource manager, with a journal in its own process");
  command
      ->add_option(
          "--journal", options->journal,
          "embedded: as --embedded; quorum: one resource manager on three journal "
          "nodes, which the demo starts and also kills, one at a time; zk, s3 or hdfs: two on such "
          "a server, which it starts and also kills; an address: two on a new path of your own "
          "store. On a store the defaults are 6 kills and 200000 transactions")
      ->check(check_demo_journal);
  command
      ->add_option("--trace", options->trace,
                   "replay this CSV file, which has the columns of openb_pod_list_default.csv")
      ->check(CLI::ExistingFile);
  command->add_option("--keep", options->keep,
                      "write the journal and the images to this directory");
  command->add_option("--transactions", options->transactions, "number of transactions")
      ->capture_default_str()
      ->check(CLI::PositiveNumber);
  command
      ->add_option("--kills", options->kills,
                   "number of kills and other disturbances; with --journal quorum as many journal "
                   "nodes are killed too")
      ->capture_default_str();
  command->add_option("--seed", options->seed, "seed of their random moments")
      ->capture_default_str();
  command
      ->add_option("--machines", options->machines,
                   "3; or 2, with an arbiter that decides which one continues alone")
      ->check(CLI::Range(2, 3))
      ->excludes("--journal", "--embedded");
  command
      ->add_option("--arbiter", options->arbiter,
                   "of two machines: zk, which the demo starts, or directory; default: zk if it is "
                   "installed")
      ->check(CLI::IsMember({"zk", "directory"}));
  command
      ->add_option("--chaos", options->chaos_s,
                   "of two machines: disturb them and ZooKeeper at random for so long")
      ->type_name("SECONDS")
      ->check(CLI::Range(1, 3600));
  command->add_option("--rate", options->rate, "transactions per second, where replicas run")
      ->capture_default_str()
      ->check(CLI::Range(1, 1'000'000));
  command->final_callback([options, command, &chosen] {
    chosen = [options, command] {
      const Result<bool> fine = run_chosen_demo(*options, *command);
      if (!fine) return complain(fine.error());
      return *fine ? kExitFine : kExitFailed;
    };
  });
  add_life_command(app, chosen);
  add_replica_command(app, chosen);
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  return varve::separate_main(varve::kDemoCommand, varve::add_demo_commands, argc, argv);
}
