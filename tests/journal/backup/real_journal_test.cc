// Backups and moves as a user makes them: the public library, the program `varve`, real disks,
// real journal nodes, and real stores.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <latch>
#include <sstream>
#include <thread>

#include "bench/cluster/store_server.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/test_paths.h"
#include "tests/tools/memory_file.h"
#include "tools/console/subprocess.h"
#include "varve/replica.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

bool comes_true(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + 90s;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(10ms);
  }
  return true;
}

class RealJournal : public ::testing::Test {
 protected:
  // Each call gives an empty image_directory, unless the journal is a file: one.
  Options options_for(const std::string& journal) {
    Options options;
    options.journal = journal;
    options.create_if_missing = true;
    options.writer_name = "rm" + std::to_string(++programs_);
    if (!journal.starts_with("file")) options.image_directory = top.path(options.writer_name);
    options.segment_bytes_max = 64U << 10;
    options.segment_transactions_max = 8;
    options.disk_reserve_bytes = 0;
    options.extra_transactions_kept = 0;
    options.images_kept = 1;
    options.mark_delay = 10ms;
    options.backup_interval = 50ms;
    return options;
  }
  std::string new_file_journal(const std::string& name) const {
    std::filesystem::create_directory(top.path(name));
    return "file://" + top.path(name + "/journal");
  }

  TxId commit(Engine& engine, int count) {
    TxId last;
    while (count-- > 0) {
      acknowledged.push_back("transaction " + std::to_string(acknowledged.size()));
      last = engine.submit(as_bytes(acknowledged.back())).get().value().txid;
    }
    return last;
  }
  static bool leads_soon(Engine& replica) {
    return comes_true([&] { return replica.status().role == Status::Role::kActive; });
  }
  void expect_all_in(const std::string& journal) {
    LedgerMachine state;
    const auto engine = Engine::open(options_for(journal), state);
    ASSERT_TRUE(engine) << engine.error().text();
    ASSERT_TRUE((*engine)->close());
    EXPECT_EQ(state.entries(), acknowledged);
  }
  void expect_all_in_backup(const std::string& backup) {
    const std::string journal = new_file_journal("restored" + std::to_string(programs_));
    run({"restore", backup, journal});
    expect_all_in(journal);
  }

  static Subprocess start(std::vector<std::string> words, int output) {
    words.insert(words.begin(), "varve");
    return Subprocess::start({.program = built_path("bin/varve"),
                              .words = std::move(words),
                              .output = output,
                              .errors = output})
        .value();
  }
  static std::string run(const std::vector<std::string>& words) {
    testing::MemoryFile output;
    EXPECT_EQ(start(words, output.descriptor()).wait(), 0)
        << words.front() << ": " << output.text();
    return output.text();
  }

  TempDirectory top;
  std::vector<std::string> acknowledged;

 private:
  int programs_ = 0;
};

TEST_F(RealJournal, backs_itself_up_through_a_fail_over_and_is_restored_without_its_nodes) {
  {
    const TempDirectory disks;
    EmbeddedQuorum nodes;
    ASSERT_NO_FATAL_FAILURE(nodes.start(disks));
    const auto start_replica = [&](LedgerMachine& state) {
      Options options = options_for(nodes.url());
      options.image_directory = disks.path(options.writer_name);
      options.backup = top.path("backup");
      options.backup_images_kept = 1;
      options.backup_history = std::chrono::seconds(0);
      return Replica::start(options, {.elector = ReplicaOptions::Elector::kCaller}, state).value();
    };
    std::array<LedgerMachine, 2> states;
    const std::array replicas = {start_replica(states[0]), start_replica(states[1])};
    for (const auto& replica : replicas) {
      EXPECT_FALSE(replica->status().backup.running);
      ASSERT_TRUE(replica->lead());
      commit(*replica, 25);
      ASSERT_TRUE(replica->checkpoint());
      const TxId last = commit(*replica, 3);
      ASSERT_TRUE(comes_true([&] { return replica->status().backup.txid >= last; }))
          << replica->status().backup.last_error;
    }
    EXPECT_TRUE(comes_true([&] { return !replicas[0]->status().backup.running; }));
  }
  expect_all_in_backup(top.path("backup"));
}

TEST_F(RealJournal, gives_its_last_transactions_to_the_backup_when_it_closes) {
  Options options = options_for(new_file_journal("rm"));
  options.backup = top.path("backup");
  options.backup_interval = 1h;
  LedgerMachine state;
  const auto engine = Engine::open(options, state).value();
  ASSERT_TRUE(comes_true([&] { return std::filesystem::exists(top.path("backup/BACKUP")); }));
  commit(*engine, 3);
  ASSERT_TRUE(engine->close());
  expect_all_in_backup(options.backup);
}

TEST_F(RealJournal, commits_while_its_backup_hangs) {
  std::atomic<bool> asked = false;
  std::latch released(1);
  Options options = options_for(new_file_journal("rm"));
  options.backup = "store://slow/rm";
  options.stores = [&](const StoreAddress&) -> Result<std::shared_ptr<Store>> {
    asked = true;
    released.wait();
    return fail(ErrorCode::kPermission, "wrong key");
  };
  LedgerMachine state;
  const auto engine = Engine::open(options, state).value();
  EXPECT_TRUE(comes_true([&] { return asked.load(); }));
  commit(*engine, 20);
  EXPECT_TRUE(comes_true([&] { return engine->status().backup.age > 100ms; }));
  released.count_down();
  EXPECT_TRUE(comes_true([&] { return engine->status().backup.failed > 0; }));
  EXPECT_THAT(engine->status().backup.last_error, HasSubstr("wrong key"));
  EXPECT_TRUE(engine->close());
}

TEST_F(RealJournal, refuses_a_backup_that_is_no_place) {
  Options options = options_for(new_file_journal("rm"));
  LedgerMachine state;
  for (const char* wrong : {"relative/path", "shared:///backup", "s3://"}) {
    options.backup = wrong;
    const auto engine = Engine::open(options, state);
    ASSERT_FALSE(engine);
    EXPECT_THAT(engine.error().text(), HasSubstr("option backup"));
  }
}

TEST_F(RealJournal, is_followed_by_the_command_which_tells_how_far_it_is) {
  const std::string journal = new_file_journal("rm");
  LedgerMachine state;
  const auto engine = Engine::open(options_for(journal), state).value();
  testing::MemoryFile output;
  Subprocess follower = start({"backup", "--follow", "--interval", "1", "--metrics",
                               top.path("backup.prom"), journal, top.path("backup")},
                              output.descriptor());
  for (int round = 0; round < 2; ++round) {
    const TxId wanted = commit(*engine, 2);
    ASSERT_TRUE(comes_true([&] {
      std::ostringstream text;
      text << std::ifstream(top.path("backup.prom")).rdbuf();
      // The leader's record of checksums may follow the transactions into the same round.
      return std::ranges::any_of(std::array{wanted, wanted.next()}, [&](TxId txid) {
        return text.str().contains("varve_backup_txid " + std::to_string(txid.value) + "\n");
      });
    })) << output.text();
  }
  follower.kill_and_wait();
  expect_all_in_backup(top.path("backup"));
}

TEST_F(RealJournal, moves_through_nodes_and_all_real_stores_and_back_to_a_file) {
  std::vector<std::unique_ptr<StoreServer>> servers;
  for (const char* scheme : {"zk", "s3", "hdfs"}) {
    auto server = StoreServer::start(scheme, top.path(scheme));
    if (!server && server.error().code() == ErrorCode::kNotFound)
      GTEST_SKIP() << server.error().text();
    ASSERT_TRUE(server) << server.error().text();
    servers.push_back(std::move(*server));
  }
  EmbeddedQuorum nodes;
  ASSERT_NO_FATAL_FAILURE(nodes.start(top));
  const std::string backup = servers[1]->address("backup");
  std::string home = new_file_journal("first");
  for (const std::string& next :
       {nodes.url() + "2", servers[0]->address("rm"), servers[1]->address("rm"),
        servers[2]->address("rm"), new_file_journal("last")}) {
    SCOPED_TRACE(home);
    Options options = options_for(home);
    options.backup = backup;
    options.backup_interval = 1s;
    LedgerMachine state;
    const auto started = Replica::start(options, {}, state);
    ASSERT_TRUE(started) << started.error().text();
    Replica& replica = **started;
    ASSERT_TRUE(home.starts_with("file") ? replica.lead().has_value() : leads_soon(replica));
    replica.inspect([&] { EXPECT_EQ(state.entries(), acknowledged); });
    commit(replica, 20);
    ASSERT_TRUE(replica.checkpoint());
    const TxId last = commit(replica, 3);
    ASSERT_TRUE(comes_true([&] { return replica.status().backup.txid >= last; }))
        << replica.status().backup.last_error;
    ASSERT_TRUE(replica.close());
    EXPECT_THAT(run({"journal", "format", "--from", home, next}), HasSubstr("moved: "));
    EXPECT_FALSE(Engine::open(options_for(home), state));
    home = next;
    run({"log", "verify", home});
    run({"image", "verify", home});
  }
  expect_all_in(home);
  expect_all_in_backup(backup);
}

}  // namespace
}  // namespace varve
