// A resource manager's process in a simulated cluster, as far as the journal sees it: it stands
// when its elector says so, appends while it reigns, and follows the log as a reader all the time.
//
// Errors: an answer that contradicts the history is kept in broken().
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/tasks.h"
#include "journal/quorum/quorum_journal.h"
#include "journal/quorum/reader/quorum_reader.h"
#include "tests/simulation/cluster/cluster_history.h"
#include "tests/simulation/cluster/state_images.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

struct ClusterRmCounts {
  std::uint64_t reigns = 0;
  // Won with transactions pending, or submitted since the last reign.
  std::uint64_t reigns_under_load = 0;
  std::uint64_t failed_candidacies = 0;
  std::uint64_t refused_for_a_living_writer = 0;
  std::uint64_t members_changed = 0;
  std::uint64_t changes_refused = 0;
  std::uint64_t frames_followed = 0;
  std::uint64_t followers_moved = 0;
  std::uint64_t outcomes = 0;
  std::uint64_t overtaken_by_purge = 0;
  std::uint64_t images_saved = 0;
  std::uint64_t states_from_images = 0;
};

class ClusterRm {
 public:
  static constexpr const char* kDirectory = "/rm";  // where it notes who the members are

  ClusterRm(SimWorld& world, SimMachine& machine, std::string name,
            std::vector<std::string> addresses, QuorumOptions options, ClusterHistory& history,
            ClusterRmCounts& counts);
  ~ClusterRm() noexcept;

  // Tries to become the writer until it is one; without force also until it hears that another
  // writer lives.
  void stand(bool force = true);
  void follow();
  void submit(std::size_t bytes);
  // A hostile transaction: its bytes look like frames of the log. Its frame has this many sectors.
  void submit_forged(std::size_t sectors);
  void change(wire::ChangeRequest request);
  std::size_t changes_under_way() const { return changes_under_way_; }
  // `configuration` without the members whose removal was asked for and is not answered yet.
  Configuration after_removals(Configuration configuration) const;
  void roll();
  // Saves an image of what its reader has applied.
  void checkpoint();
  // The same, and then purges.
  void purge_below(TxId txid);
  // Purges without a new image.
  void purge_at_once(TxId txid);
  void ask_outcomes();

  bool reigns() const { return writer_.get() != nullptr && !over_; }
  bool standing() const { return standing_; }
  QuorumWriter* quorum() { return reigns() ? journal_->writer() : nullptr; }
  // The writer of a reign that is won and has committed nothing yet.
  QuorumWriter* beginning() {
    return writer_.get() == nullptr && journal_.get() != nullptr ? journal_->writer() : nullptr;
  }
  std::uint64_t pending() const { return pending_; }
  TxId followed() const { return followed_; }
  const std::string& last_error() const { return last_error_; }
  const std::string& broken() const { return broken_; }
  // Damage that its reader has met since the last call; empty when it met none.
  std::string take_damage() { return std::exchange(damage_, std::string()); }

 private:
  Task<void> live(bool force);
  Task<Result<void>> reign(bool force);
  Task<void> watch_holds();
  // What its reader and the saving of images need, as long as one of them is under way.
  struct Following {
    kj::Own<QuorumJournal> journal;
    kj::Own<StateImages> images;  // destroyed first
  };

  Task<void> read_on();
  Task<Result<void>> begin_reading(Following& following);
  Task<void> read_from(Following& following);
  Task<void> change_members(wire::ChangeRequest request);
  Task<void> save_image();
  Task<void> purge(TxId txid);
  Task<void> ask();
  void append(std::string transaction);
  void note(const std::function<void()>& said);
  JournalUrl url() const;

  SimWorld& world_;
  Seams seams_;
  std::string name_;
  std::vector<std::string> addresses_;
  QuorumOptions options_;
  ClusterHistory& history_;
  ClusterRmCounts& counts_;
  kj::Own<QuorumJournal> journal_;
  std::shared_ptr<Following> reading_;  // null: it does not know the journal yet
  StateImage applied_;                  // by its reader
  kj::Own<JournalWriter> writer_;
  bool standing_ = false;
  bool following_ = false;
  bool over_ = false;
  std::uint64_t pending_ = 0;
  std::uint64_t submitted_ = 0;
  TxId followed_;
  std::string last_error_;
  std::string broken_;
  std::string damage_;
  Tasks appends_;
  std::size_t changes_under_way_ = 0;
  std::multiset<Uuid> leaving_;  // disks whose removal has no answer yet
  Tasks reign_tasks_;            // of the writer there is
  Tasks tasks_;                  // destroyed first
};

}  // namespace varve
