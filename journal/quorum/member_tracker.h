// Learns the members of a quorum for a program that may not talk to them for a long time (protocol
// R78). It asks one node every second, and keeps its connection to each node. A client hears of the
// members from its replicas instead, and then takes no place at the nodes.
//
// Threads: the event loop's.
// Errors:  none: when a node does not answer, the next one is asked.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/journal_identity.h"
#include "journal/journal_url.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/node_connection.h"

namespace varve {

class MemberTracker {
 public:
  using OnChange = std::function<void(const NewestMembers&)>;

  // `known`: the journal that is meant; with a nil namespace the first one that answers.
  // `on_change` hears of each newer configuration, which may not be committed yet.
  MemberTracker(Seams seams, JournalUrl url, JournalIdentity known = {}, OnChange on_change = {});
  ~MemberTracker() noexcept(false) {}
  KJ_DISALLOW_COPY(MemberTracker);

  // Begins to ask the nodes, unless it does so already.
  void track();
  // Takes the members from another source, and stops asking the nodes. Precondition: not empty.
  void take(std::vector<std::string> members);

  // The highest txid that a node has called committed.
  TxId committed() const { return committed_; }
  // The journal's address as of now: the newest members, and behind them the given nodes that no
  // configuration has named, such as a second name of a member.
  JournalUrl url() const;

 private:
  Task<void> ask_for_ever();
  // False: that node gave no answer about this journal.
  Task<bool> ask(std::string address);

  Seams seams_;
  const JournalUrl given_;
  JournalIdentity journal_;
  const OnChange on_change_;
  NewestMembers newest_;
  std::vector<std::string> members_;  // empty: no node has answered yet
  std::set<std::string> named_;       // by any configuration
  TxId committed_;
  bool asks_ = false;
  std::map<std::string, kj::Own<NodeConnection>> connections_;  // by address; null: it has failed
  Tasks tasks_;                                                 // destroyed first
};

}  // namespace varve
