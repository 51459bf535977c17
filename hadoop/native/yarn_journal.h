// All that Varve runs inside one ResourceManager: a replica of the state, and perhaps a journal
// node.
//
// Threads: any. Only one thread at a time calls follow(), and only one changes() or forget().
// Errors:  until follow() has succeeded, all that needs the replica fails with kBusy.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "hadoop/native/java_parts.h"
#include "hadoop/native/quorum_watch.h"
#include "hadoop/native/reign_gate.h"
#include "hadoop/native/reign_watch.h"
#include "hadoop/native/store_calls.h"
#include "hadoop/native/yarn_settings.h"
#include "library/rm/rm_state.h"

namespace varve::hadoop {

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
