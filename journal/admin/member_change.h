// Changes the members of a quorum, through the active writer: protocol R30 and R31.
//
// Threads: the event loop's.
// Errors:  kNotFound, kExists: there is no such member, or there is one already (the text names the
//          members); kRefused: no writer is connected to any node, or the writer would lose its
//          majority; kIo: not done in time (the change goes on, and the same call waits for it).
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/admin/quorum_survey.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"
#include "journal/wire/wire.h"

namespace varve {

struct MemberChangeOptions {
  std::chrono::nanoseconds node_patience = std::chrono::seconds(5);
  // How long to wait for the writer to commit a record.
  std::chrono::nanoseconds change_patience = std::chrono::seconds(30);
  // How long to wait for a writer to connect to any node.
  std::chrono::nanoseconds writer_patience = std::chrono::seconds(5);
  // How long to wait for a learner that comes no further.
  std::chrono::nanoseconds stall_patience = std::chrono::seconds(60);
  // After this time the watcher is told what a learner is waiting for.
  std::chrono::nanoseconds hint_patience = std::chrono::seconds(3);
  std::chrono::nanoseconds poll = std::chrono::milliseconds(200);
  // Why the node's copy comes no further, by the node's own status; empty: it does not say.
  std::function<std::string(const NodeFinding&)> difficulty_of = [](const NodeFinding&) {
    return std::string();
  };
};

// kInvalidArgument unless it is HOST:PORT.
Result<void> check_node_address(const std::string& address);

class MemberChange {
 public:
  // The watcher outlives it.
  MemberChange(Seams seams, JournalUrl url, MemberChangeOptions options, WorkWatcher& watcher)
      : seams_(seams), url_(std::move(url)), options_(options), watcher_(watcher) {}

  // Makes an empty copy on the node at `address`, makes it a learner and waits until it votes. When
  // it is a learner already and still has its copy, only waits.
  Task<Result<void>> add(std::string address);
  // `force`: also when the members that remain have no live majority.
  Task<Result<void>> remove(std::string address, bool force);
  // `added` becomes a learner; when it has caught up `removed` goes; then `added` votes.
  Task<Result<void>> replace(std::string removed, std::string added);

 private:
  Task<Result<void>> look();
  Task<Result<void>> make_learner(std::string address);
  Task<Result<void>> drop(std::string address, bool force);
  Task<Result<void>> ask_writer(wire::ChangeRequest request);
  Task<Result<bool>> ask_each(const wire::ChangeRequest& request);
  bool is_done(const wire::ChangeRequest& request) const;
  bool is_committed() const { return findings_.committed.txid >= findings_.configuration.txid; }
  Task<bool> was_removed(std::string address, std::vector<std::string> typed);
  Task<Result<void>> wait_until_it_votes(std::string address);
  Task<Result<void>> wait_until_caught_up(std::string address, TxId target);
  Task<Result<void>> wait_for_member(std::string address, std::string what, TxId caught_up);
  std::string difficulty(const NodeFinding* finding) const;

  Seams seams_;
  JournalUrl url_;
  const MemberChangeOptions options_;
  WorkWatcher& watcher_;
  QuorumFindings findings_;
};

}  // namespace varve
