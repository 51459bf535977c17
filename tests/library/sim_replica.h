// A replica on a machine of its own in the simulation, with a ledger as its state. Fixtures speak
// in its verbs.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "base/tasks.h"
#include "library/replica/options.h"
#include "library/replica/replica_start.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class SimReplica {
 public:
  // `machine` is the machine's name in the world; empty: the world's own disk and network.
  // `images`: its image directory.
  SimReplica(SimWorld& world, JournalUrl url, std::string machine,
             std::string images = "/rm/images")
      : world_(world),
        url_(std::move(url)),
        machine_name_(std::move(machine)),
        images_(std::move(images)) {
    options.segment_bytes_max = 64u << 10;
    options.disk_reserve_bytes = 0;
    options.checkpoint_interval = std::chrono::milliseconds(0);
    options.checkpoint_transactions = 0;
    options.checkpoint_log_bytes = 0;
    options.image_chunk_bytes = 4096;
    election.name = machine_name_;
    election.stands = false;
    if (!disk().exists("/rm")) disk().add_directory("/rm");
  }
  ~SimReplica() noexcept { kill(); }

  Options options{.create_if_missing = true};
  ElectionOptions election;     // the test elects, unless this says that it stands
  std::string poison;           // apply() throws at it
  bool standby_blocks = false;  // until return_from_standby()
  Disk* mounted = nullptr;      // is used instead of the disk of its machine
  BackupStatus backup;          // of options.backup, which the test runs itself
  HostMeter meter;

  Result<void> start() {
    kill();
    queue_.emplace(queue_options(options),
                   [this] { wakes_.add(kj::evalLater([this] { pump(); })); });
    published_.emplace();
    machine_.emplace();
    machine_->poison = poison;
    ReplicaOptions own{.name = election.name, .address = election.address};
    own.priority = election.priority;
    if (!election.stands) own.elector = ReplicaOptions::Elector::kCaller;
    RoleEvents events;
    events.active = [this](Epoch epoch, std::shared_ptr<const ReignHold> its_hold) {
      hold = std::move(its_hold);
      roles.push_back(fmt::format("active {}", epoch.value));
      entries_when_active = machine_->entries().size();
    };
    events.standby = [this](const Error& why, RoleEvents::Stopped stopped) {
      roles.push_back(fmt::format("standby: {}", why.text()));
      stopped_ = std::move(stopped);
      if (!standby_blocks) return_from_standby();
    };
    ReplicaParts parts{
        options, own, url_, images_, *queue_, *published_, *machine_, std::move(events), backup};
    parts.meter = meter;
    ASSIGN_OR_RETURN(StartedReplica started, world_.wait(start_standby(seams(), parts)));
    replica_ = kj::mv(started.replica);
    return ok();
  }
  // The process is gone; what it wrote is still with the operating system.
  void kill() {
    replica_ = nullptr;
    stopped_ = nullptr;
    wakes_.clear();
    queue_.reset();
    under_way_ = 0;  // nobody is told any more
    if (!machine_name_.empty()) world_.machine(machine_name_).kill_connections();
  }
  Result<void> close() {
    queue_->close(Error(ErrorCode::kClosed, "closing"));
    return world_.wait(replica_->close());
  }

  TxId last_write;  // that was acknowledged

  ReplicaCore& core() { return replica_->core(); }
  Status status() const { return replica_->status(); }
  Result<Epoch> lead() { return world_.wait(core().lead()); }
  Result<void> step_down() { return world_.wait(core().step_down()); }
  Result<void> resign(const std::string& why) { return world_.wait(core().resign(why)); }
  bool is_in_standby() const { return stopped_ != nullptr; }
  void return_from_standby() {
    standby_blocks = false;
    if (is_in_standby()) std::exchange(stopped_, nullptr)();
  }
  Election& elections() { return *replica_->election(); }
  bool leads() { return replica_.get() != nullptr && replica_->core().reign().has_value(); }

  void submit(std::string transaction) {
    ++under_way_;
    Engine::Completion done = [this, transaction](const Result<Committed>& result) {
      if (result) last_write = result->txid;
      --under_way_;
      if (on_reply) on_reply(transaction, result);
      if (!result) errors.push_back(result.error());
    };
    queue_->submit(as_bytes(transaction), done, SubmitQueue::Full::kPass);
  }
  void submit_numbered(const SubmissionId& id, const std::string& transaction,
                       Engine::Completion told) {
    ++under_way_;
    Engine::Completion done = [this, told = std::move(told)](Result<Committed> result) {
      --under_way_;
      told(std::move(result));
    };
    queue_->submit({as_bytes(transaction), &id}, done, SubmitQueue::Full::kPass);
  }
  void submit_many(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      submit(fmt::format("{:050} of {}", ++number_, machine_name_ + images_));
  }
  // Waits until all that was submitted is done.
  void settle() {
    for (int i = 0; under_way_ > 0; ++i) {
      CHECK(i < 100'000, under_way_, "submissions are never answered");
      world_.run_for(std::chrono::milliseconds(1));
    }
  }

  const std::vector<std::string>& state() const { return machine_->entries(); }
  View view() { return published_->newest(); }
  Result<View> view_if_right() { return published_->newest_if_right(); }
  LedgerMachine& ledger() { return *machine_; }
  SimDisk& disk() {
    return machine_name_.empty() ? world_.disk() : world_.machine(machine_name_).disk();
  }

  // Hears of each transaction of submit().
  std::function<void(const std::string& transaction, const Result<Committed>&)> on_reply;
  std::vector<Error> errors;
  std::vector<std::string> roles;  // as the user hears of them
  std::size_t entries_when_active = 0;
  std::shared_ptr<const ReignHold> hold;  // of its last reign

 private:
  Seams seams() {
    const Seams own =
        machine_name_.empty() ? world_.seams() : world_.machine(machine_name_).seams();
    if (mounted == nullptr) return own;
    return {own.clock, *mounted, own.network, own.random, own.workers, own.log, own.stores};
  }
  void pump() {
    if (replica_.get() != nullptr) replica_->pump();
  }

  SimWorld& world_;
  const JournalUrl url_;
  const std::string machine_name_;
  const std::string images_;
  std::optional<LedgerMachine> machine_;
  std::optional<PublishedView> published_;
  std::optional<SubmitQueue> queue_;
  RoleEvents::Stopped stopped_;
  Tasks wakes_;
  std::size_t under_way_ = 0;
  std::uint64_t number_ = 0;
  kj::Own<ServingReplica> replica_;
};

}  // namespace varve
