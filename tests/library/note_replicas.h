// Three replicas in the simulation that elect by notes, in a store or in a shared directory.
//
// Errors: a broken rule is thrown as a Violation. All the time: two replicas never hold at once,
//         and `Latest` is never behind an acknowledged transaction.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <set>
#include <string>

#include "tests/library/sim_replica.h"
#include "tests/simulation/violation.h"
#include "tests/support/sim_store.h"

namespace varve {

class NoteReplicas {
 public:
  using Time = std::chrono::nanoseconds;
  static constexpr std::chrono::milliseconds kLeaseTime{2000};
  static constexpr std::size_t kNobody = 3;
  static constexpr const char* kStore = "store://a/rm";
  static constexpr const char* kShared = "shared:///rm/journal?elect=yes";

  NoteReplicas(SimWorld& world, const std::string& address)
      : world_(world), stores_(world), url_(parse_journal_url(address).value()) {
    store().traits.poll_interval = std::chrono::milliseconds(50);
    world.disk().add_directory("/rm");
    for (std::size_t i = 0; i < kNobody; ++i) {
      stores_.attach(world.add_machine(name(i)));
      replace(i);
    }
  }

  static std::string name(std::size_t i) { return "rm" + std::to_string(i); }
  SimReplica& operator[](std::size_t i) { return *replicas_.at(i); }
  SimMachine& machine(std::size_t i) { return world_.machine(name(i)); }
  SimStore& store() { return stores_.at(kStore); }
  SimStores& stores() { return stores_; }
  const JournalUrl& url() const { return url_; }
  std::uint64_t latest_reads() const { return latest_reads_; }

  // A replica of the same name without images. It is not started.
  void replace(std::size_t i) {
    if (replicas_[i]) kill(i);
    replicas_[i] = std::make_unique<SimReplica>(world_, url_, name(i),
                                                "/rm/images" + std::to_string(++directories_));
    SimReplica& replica = *replicas_[i];
    replica.mounted = &world_.disk();
    replica.election.stands = true;
    replica.options.store_lease = kLeaseTime;
    replica.options.extra_transactions_kept = 0;
    replica.options.segment_transactions_max = 50;
    replica.on_reply = [this](const std::string& transaction, const Result<Committed>& done) {
      if (!done) return;
      acknowledged_.insert(transaction);
      newest_ = std::max(newest_, done->txid);
    };
  }
  Result<void> start(std::size_t i) {
    kill(i);
    Result<void> started = (*this)[i].start();
    running_[i] = started.has_value();
    return started;
  }
  void kill(std::size_t i) {
    asked_[i].clear();
    (*this)[i].kill();
    running_[i] = false;
  }

  std::size_t leader() {
    std::size_t newest = kNobody;
    for (std::size_t i = 0; i < kNobody; ++i)
      if ((*this)[i].leads() &&
          (newest == kNobody || (*this)[i].core().reign() > (*this)[newest].core().reign()))
        newest = i;
    return newest;
  }
  bool holds(std::size_t i) {
    return (*this)[i].hold && (*this)[i].hold->holds(machine(i).clock().since_boot());
  }

  // Returns how long it took; at most `at_most`.
  Time until(const std::function<bool()>& reached, Time at_most = 10 * kLeaseTime) {
    const Time began = world_.clock().now();
    while (!reached() && world_.clock().now() - began < at_most) {
      world_.run_for(std::chrono::milliseconds(10));
      if (holds(0) + holds(1) + holds(2) > 1) broken_ = "two replicas hold";
      if (!broken_.empty()) throw Violation{broken_};
    }
    return world_.clock().now() - began;
  }
  void rest(Time time) {
    until([] { return false; }, time);
  }

  // Random work and faults. Then the faults end: one replica must lead, and all must agree.
  void shake(Random& random, unsigned steps) {
    store().faults = SimStoreFaults::all();
    for (unsigned step = 0; step < steps; ++step) {
      const std::size_t some = random.below(kNobody);
      const std::size_t i = leader() != kNobody && random.below(2) == 0 ? leader() : some;
      disturb(i, random);
      work(random);
    }
    store().faults = {};
    world_.disk().clear_faults();
    end_well();
  }

 private:
  template <typename Work>
  static Task<void> whatever_comes_of(Work work) {
    [[maybe_unused]] const auto result = co_await kj::mv(work);
  }

  void disturb(std::size_t i, Random& random) {
    const Time time(random.below(Time(2 * kLeaseTime).count()));
    const std::uint64_t what = random.below(10);
    if (!running_[i]) {
      if (what < 5) replace(i);
      [[maybe_unused]] const Result<void> started = start(i);
    } else if (what == 0) {
      kill(i);
    } else if (what == 1) {
      machine(i).suspend();
      rest(time);
      work(random);
      machine(i).resume();
    } else if (what == 2) {
      store().faults.away = true;
      world_.disk().inject({.path_part = "/rm/journal", .times = random.below(30) + 1});
      rest(time);
      store().faults.away = false;
    } else if (what == 3) {
      asked_[i].add(
          whatever_comes_of((*this)[i].elections().transfer_to(name(random.below(kNobody)))));
    } else if (what == 4) {
      asked_[i].add(whatever_comes_of((*this)[i].core().lead()));
    } else {
      asked_[i].add(whatever_comes_of((*this)[i].core().checkpoint()));
    }
  }

  void work(Random& random) {
    for (std::size_t i = 0; i < kNobody; ++i)
      if ((*this)[i].leads() && !machine(i).clock().is_suspended())
        (*this)[i].submit_many(random.below(80));
    rest(std::chrono::milliseconds(random.below(40)));
    for (std::size_t i = 0; i < kNobody; ++i)
      if (running_[i]) asked_[i].add(read_latest(i));
    rest(std::chrono::milliseconds(random.below(1000)));
  }

  Task<void> read_latest(std::size_t i) {
    const TxId acknowledged = newest_;
    const Result<TxId> latest = co_await (*this)[i].core().latest(kLeaseTime);
    if (latest) ++latest_reads_;
    if (latest && *latest < acknowledged) broken_ = name(i) + " gave a stale Latest";
    if (!latest && latest.error().code() == ErrorCode::kDamaged) broken_ = latest.error().text();
  }

  void end_well() {
    rest(store().faults.delay_max + kLeaseTime);
    replace(0);
    for (std::size_t i = 0; i < kNobody; ++i) {
      const Result<void> started = running_[i] ? Result<void>() : start(i);
      if (!started) throw Violation{name(i) + " does not start: " + started.error().text()};
    }
    const auto one_holds = [this] { return leader() != kNobody && holds(leader()); };
    until(one_holds);
    if (!one_holds()) throw Violation{"no fault is left, and nobody leads"};
    SimReplica& active = (*this)[leader()];
    active.submit("the last one");
    rest(2 * kLeaseTime);
    if (!active.leads() || !acknowledged_.contains("the last one"))
      throw Violation{"no fault is left, and the reign does not last"};
    const std::set<std::string> state(active.state().begin(), active.state().end());
    if (!std::ranges::includes(state, acknowledged_)) throw Violation{"a transaction is lost"};
    for (const auto& replica : replicas_)
      if (replica->state() != active.state()) throw Violation{"the states differ"};
  }

  SimWorld& world_;
  SimStores stores_;
  const JournalUrl url_;
  unsigned directories_ = 0;
  std::set<std::string> acknowledged_;
  TxId newest_;
  std::uint64_t latest_reads_ = 0;
  std::string broken_;
  std::array<bool, kNobody> running_{};
  std::array<std::unique_ptr<SimReplica>, kNobody> replicas_;
  std::array<Tasks, kNobody> asked_;  // destroyed first
};

}  // namespace varve
