// A program with its journal in a simulated world, and an operator who runs commands on it.
#pragma once

#include <gmock/gmock.h>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "journal/backup/restore/restore.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/sim_store.h"
#include "tests/tools/printed.h"
#include "tools/repair/backup.h"
#include "tools/repair/recover.h"
#include "varve/engine.h"

namespace varve {

class JournalNode;
class SimRm;

enum class Home { kFile, kShared, kNode };
std::string name_of(Home home);
inline void PrintTo(Home home, std::ostream* out) {
  *out << name_of(home);
}

// The program's state is the list of its transactions. Each has a number, from 1.
using Numbers = std::vector<int>;
Numbers numbers(int first, int last);

// Starts a program on the journal, with its images in /rm/images, and gives its state.
kj::Promise<Result<Numbers>> state_of_journal(SimWorld& world, const std::string& journal);

MATCHER(Succeeds, "") {
  *result_listener << arg.out << arg.problems;
  return arg.exit_status == 0;
}
MATCHER_P(FailsWith, text, "") {
  *result_listener << arg.out << arg.problems;
  return arg.exit_status == 1 && arg.problems.find(text) != std::string::npos;
}

class RepairSite {
 public:
  // Where the frame of a transaction stands.
  struct Spot {
    std::string file;
    std::uint64_t offset = 0;
    std::uint64_t txid = 0;
  };
  static constexpr std::uint64_t kFrameBytes = 3 * kSectorBytes;
  using Printed = testing::Printed;
  using Files = std::map<std::string, std::vector<std::byte>>;

  // With kNode there are three nodes, and the operator works on the first.
  explicit RepairSite(Home kind, std::uint64_t seed = 1);
  ~RepairSite() noexcept;

  SimWorld world;
  SimStores stores{world};
  const Home kind;
  const std::string home;
  const std::string images;
  Options options{.create_if_missing = true};  // of the program's next start

  // Transactions 1 to 60 in two reigns and six segments, and an image behind 15.
  void live_and_stop();

  void start();
  Result<void> try_start();
  void write(int first, int last, std::size_t bytes = 1000);
  void checkpoint();
  void stop();
  // Of the program, which starts for it, and stops again. With nodes it has no images of its own.
  Numbers state();
  void start_node(int number);
  void stop_node(int number);
  JournalNode& node(int number) { return *nodes_.at(number); }

  Seams seams();
  SimDisk& disk();
  Files files(const std::string& folder);  // with those in its folders
  void remove_files(const std::string& folder);
  Spot find(int number, std::string folder = "");
  void rot(int number, std::string folder = "");

  Printed recover(RecoverOptions asked = {.yes = true});
  Printed back_up(BackupOptions asked = {.directory = "/backup"});
  // Makes /backup in the layout of a backup by hand of release 0.8.0. The program must be stopped.
  void back_up_in_old_layout();
  Printed restore(RestoreOptions asked);
  Printed view(Task<void> (*command)(Viewer&), const std::string& path);
  Printed run(const std::function<Task<Result<void>>(JournalConsole&)>& command);

 private:
  std::map<int, kj::Own<JournalNode>> nodes_;
  std::unique_ptr<SimRm> program_;
};

}  // namespace varve
