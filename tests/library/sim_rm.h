// One resource manager process in the simulation: a ledger kept by a Leader on the simulated disk,
// and an outside record of what was acknowledged. Fixtures speak in its verbs. That completions
// come in the order of submission is checked on the way.
#pragma once

#include <fmt/format.h>
#include <kj/debug.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "journal/local/local_journal.h"
#include "library/replica/options.h"
#include "library/roles/leader.h"
#include "tests/library/ledger_machine.h"
#include "tests/library/lone_leader.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class SimRm {
 public:
  explicit SimRm(SimWorld& world) : world_(world) {
    options.journal = "file:///rm/journal";
    options.segment_bytes_max = 64u << 10;
    options.disk_reserve_bytes = 256u << 10;
    options.checkpoint_interval = std::chrono::milliseconds(0);
    options.checkpoint_transactions = 0;
    options.checkpoint_log_bytes = 0;
    options.image_chunk_bytes = 4096;
    if (!world.disk().exists("/rm")) world.disk().add_directory("/rm");
  }
  virtual ~SimRm() noexcept {}

  Options options{.create_if_missing = true};
  std::string poison;       // apply() throws at it
  std::size_t answers = 0;  // so many completions submit the next transaction
  std::string image_directory = "/rm/images";
  // Called by each completion, before it answers.
  std::function<void(const Result<Committed>&)> on_reply;

  // Starts the process; the error when it does not come up.
  Result<void> start() {
    auto replica = world_.wait(start_task());
    if (!replica) {
      queue_.reset();
      return fail(replica.error());
    }
    return {};
  }

  // The same as a task that may never end, when the power fails meanwhile.
  Task<Result<void>> start_task() {
    queue_.emplace(queue_options(options),
                   [this] { wakes_.add(kj::evalLater([this] { pump(); })); });
    machine_.emplace();
    machine_->poison = poison;
    state_.emplace(*machine_);
    auto journal = co_await open_journal();
    if (!journal) co_return fail(journal.error());
    auto directory = co_await seams().disk.create_directory(image_directory);
    if (!directory) co_return fail(directory.error());
    auto images =
        co_await ImageDirectory::open(seams(), kj::mv(*directory), (*journal)->namespace_id());
    if (!images) co_return fail(images.error());
    auto host = share_images(kj::heap<HostImages>(seams(), kj::mv(*images), **journal), **journal);
    LeaderConfig config{.writer_name = "rm1",
                        .host = "simulated",
                        .checkpoint = checkpoint_policy(options),
                        .image_chunk_bytes = options.image_chunk_bytes,
                        .skip = options.skip_transaction};
    auto replica = co_await open_lone_leader(seams(), kj::mv(*journal), kj::mv(host), config,
                                             *state_, *queue_);
    if (!replica) co_return fail(replica.error());
    replica_ = kj::mv(*replica);
    co_return Result<void>();
  }

  bool running() const { return replica_.get() != nullptr; }
  Leader& replica() { return *replica_; }
  const std::vector<std::string>& state() const { return machine_->entries(); }

  void submit(std::string transaction) {
    const std::size_t index = submitted_.size();
    submitted_.push_back(
        {.transaction = transaction, .began = ++events_, .by_refused = telling_refused_});
    Engine::Completion done = [this, index](const Result<Committed>& result) {
      KJ_ASSERT(index >= next_done_, "completed twice, or out of order", index, next_done_);
      next_done_ = index + 1;
      Submitted& mine = submitted_[index];
      mine.done = true;
      mine.alone = !result && result.error().code() == ErrorCode::kTooLarge;
      if (result)
        mine.acknowledged = result->txid;
      else
        errors_.push_back(result.error());
      telling_refused_ = !result;
      if (on_reply) on_reply(result);
      if (answers > 0) {
        --answers;
        submit(numbered(100));
      }
      telling_refused_ = false;
      submitted_[index].told = ++events_;
    };
    queue_->submit(as_bytes(transaction), done, SubmitQueue::Full::kPass);
  }
  void submit_many(std::size_t count, std::size_t bytes = 100) {
    for (std::size_t i = 0; i < count; ++i) submit(numbered(bytes));
  }
  // Waits until all that was submitted is done.
  void settle() {
    while (completed() < submitted_.size()) world_.run_for(std::chrono::milliseconds(1));
  }
  Result<TxId> checkpoint() { return world_.wait(replica_->checkpoint()); }

  Result<void> stop() {
    queue_->close(Error(ErrorCode::kClosed, "closing"));
    auto closed = world_.wait(close_lone_leader(*replica_, *state_));
    kill();
    return closed;
  }
  // The process is gone; what it wrote is still with the operating system.
  virtual void kill() {
    replica_ = nullptr;
    wakes_.clear();
    queue_.reset();
  }

  // What the state must be: every acknowledged transaction, in order, and then perhaps some of
  // those that were under way, in order. None may be there whose submitter did not know yet that
  // one submitted before it is missing.
  // Returns what is wrong, or an empty string; then the past is what the state shows.
  std::string check_and_adopt() {
    std::size_t at = 0;
    std::uint64_t missing_until = 0;  // when it was told, of those that are missing
    for (const Submitted& s : submitted_) {
      if (at < state().size() && state()[at] == s.transaction) {
        ++at;
        if (s.began < missing_until && !s.by_refused)
          return fmt::format("a hole: transaction {} is there, and one submitted before it is not",
                             &s - submitted_.data());
      } else if (!s.acknowledged) {
        if (!s.alone) missing_until = std::max(missing_until, s.told);
      } else {
        return fmt::format(
            "transaction {} of {} bytes was acknowledged as txid {} and is lost; the state has {} "
            "transactions",
            &s - submitted_.data(), s.transaction.size(), s.acknowledged->value, state().size());
      }
    }
    if (at != state().size())
      return fmt::format(
          "the state has {} transactions, {} of them were never submitted in this order",
          state().size(), state().size() - at);
    submitted_.clear();
    for (const std::string& entry : state())
      submitted_.push_back({.transaction = entry, .acknowledged = TxId{1}, .done = true});
    next_done_ = submitted_.size();
    return "";
  }

  std::size_t submitted() const { return submitted_.size(); }
  std::size_t completed() const {
    std::size_t n = 0;
    for (const Submitted& s : submitted_) n += s.done;
    return n;
  }
  std::size_t acknowledged() const {
    std::size_t n = 0;
    for (const Submitted& s : submitted_) n += s.acknowledged.has_value();
    return n;
  }
  const std::vector<Error>& errors() const { return errors_; }

 protected:
  // Where it runs, and where its log lives.
  virtual Seams seams() { return world_.seams(); }
  virtual Task<Result<kj::Own<Journal>>> open_journal() {
    auto journal = co_await LocalJournal::open(seams(), "/rm/journal", log_options(options),
                                               roll_policy(options));
    if (!journal) co_return fail(journal.error());
    co_return kj::Own<Journal>(kj::mv(*journal));
  }
  // With whoever else keeps them.
  virtual kj::Own<HostImages> share_images(kj::Own<HostImages> images, const Journal&) {
    return images;
  }

 private:
  struct Submitted {
    std::string transaction;
    std::optional<TxId> acknowledged;
    bool done = false;
    bool alone = false;               // refused for itself, which breaks nothing
    std::uint64_t began = 0;          // counted in events
    std::uint64_t told = UINT64_MAX;  // its completion had returned
    bool by_refused = false;          // submitted by the completion of a refused one
  };

  void pump() {
    if (replica_.get() != nullptr) replica_->pump();
  }
  std::string numbered(std::size_t bytes) {
    std::string text = fmt::format("transaction {} ", ++number_);
    if (text.size() < bytes) text.resize(bytes, '.');
    return text;
  }

  SimWorld& world_;
  std::optional<LedgerMachine> machine_;
  std::optional<LiveState> state_;
  std::optional<SubmitQueue> queue_;
  Tasks wakes_;
  std::vector<Submitted> submitted_;
  std::size_t next_done_ = 0;
  std::uint64_t events_ = 0;
  bool telling_refused_ = false;
  std::vector<Error> errors_;
  std::uint64_t number_ = 0;
  kj::Own<Leader> replica_;
};

}  // namespace varve
