// All that Varve runs inside one ResourceManager: a replica of the state, and perhaps a journal
// node.
//
// Threads: any. Only one thread at a time calls follow(), and only one changes() or forget().
// Errors:  until follow() has succeeded, all that needs the replica fails with kBusy.
#pragma once

#include <kj/memory.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/loop/loop_thread.h"
#include "hadoop/native/java_parts.h"
#include "hadoop/native/java_store.h"
#include "hadoop/native/reign_gate.h"
#include "hadoop/native/reign_watch.h"
#include "hadoop/native/yarn_settings.h"
#include "journal/journal_url.h"
#include "journal/kinds/replica_survey.h"
#include "library/rm/rm_state.h"

namespace varve::hadoop {

// The requests of stores that wait for Java, in the JVM's own process. A Java thread fetches them,
// so Varve's threads never enter the JVM.
//
// Threads: any.
class StoreCalls final : public StoreLine {
 public:
  Result<std::string> ask(std::string request, std::chrono::seconds limit,
                          const std::stop_token& stop) override;
  void tell(const std::string& request, const std::function<void()>& answered) override;
  bool can_tell() const override { return true; }

  // Returns all new requests, each behind its number. Waits a tenth of a second at most.
  std::string take();
  // An answer that comes too late, or a second time, is dropped.
  void answer(std::uint64_t number, std::string answer);

 private:
  using Answered = std::function<void(std::string)>;
  std::uint64_t add(const std::string& request, Answered answered);

  std::mutex mutex_;
  std::condition_variable arrived_;
  FieldWriter requests_;
  std::map<std::uint64_t, Answered> waiting_;
  std::uint64_t last_number_ = 0;
};

struct QuorumGauges {
  bool node_votes = false;  // the node of that name is a voter, and is certain of its log
  std::uint64_t voters = 0;
  std::uint64_t sound_voters = 0;
  std::int64_t survivable_failures = 0;  // -1: nothing can be committed now
};

// What the nodes of a quorum say of its copies, for the metrics of a ResourceManager.
//
// Owns:    a thread, and a connection to each node.
// Threads: any.
class QuorumWatch {
 public:
  static Result<std::unique_ptr<QuorumWatch>> start(const JournalUrl& url, const TlsFiles& tls);
  explicit QuorumWatch(std::unique_ptr<LoopThread> loop) : loop_(std::move(loop)) {}
  ~QuorumWatch();
  KJ_DISALLOW_COPY(QuorumWatch);

  Result<QuorumGauges> gauges(const std::string& node);

  // Sets the journal's lease, if it has another one. kBusy: the nodes know of no leader yet.
  Result<void> keep_lease(std::chrono::milliseconds lease);

 private:
  const std::unique_ptr<LoopThread> loop_;
  kj::Own<ReplicaSurvey> survey_;  // the loop's
};

class YarnJournal {
 public:
  // Starts the node, if the settings have one.
  static Result<std::unique_ptr<YarnJournal>> open(std::string_view settings);

  // Makes the journal on a quorum. All nodes must answer, and none may have a used copy.
  Result<void> format();
  // kNotFound: all nodes answer, some have no copy, and none has a used one. Changes nothing.
  Result<void> check_is_formatted();
  // Starts the replica. After an error it may be called again.
  Result<void> follow();

  Result<Epoch> lead();
  Result<void> step_down(Epoch reign);
  Result<void> resign(Epoch reign);

  // Without an error here, the answer comes as an event with that number.
  Result<void> submit(Epoch reign, std::uint64_t number, std::string_view operations);
  EventQueue& events() { return events_; }
  // Java must answer these from before follow() until after close().
  StoreCalls& store_calls() { return *store_calls_; }

  // Returns what was applied since the last call: see state_changes().
  Result<std::vector<std::string>> changes();
  // The next changes() returns the whole state.
  void forget() { shown_ = {}; }

  // As of all that is applied here. Empty: there is no such document.
  Result<std::string> document(const std::string& name);

  // Gives a quorum the lease of the settings, if they have one. Errors: see QuorumWatch.
  Result<void> keep_lease();

  // The numbers that VarveMetrics.java shows.
  Result<std::string> gauges();
  // The name of the replica that leads. kNotFound: none does.
  Result<std::string> active();
  // A leader that has died counts as active for this long.
  Result<std::chrono::milliseconds> lease();

  Result<void> close();

 private:
  explicit YarnJournal(YarnSettings settings);
  Result<void> check_following() const;
  Result<View> all_applied();

  YarnSettings settings_;
  EventQueue events_;
  const std::shared_ptr<StoreCalls> store_calls_ = std::make_shared<StoreCalls>();
  ReignWatch watch_;
  RmState state_;
  std::unique_ptr<EmbeddedNode> node_;

  std::mutex mutex_;  // between the end of follow() and close()
  bool closed_ = false;
  std::atomic<bool> following_ = false;  // the members below are there
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<ReignGate> gate_;
  std::unique_ptr<QuorumWatch> quorum_;  // null: the journal has no nodes
  View shown_;
  std::jthread watching_;
};

}  // namespace varve::hadoop
