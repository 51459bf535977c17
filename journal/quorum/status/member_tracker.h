// Keeps the list of a quorum's members up to date, for a program that may send the nodes no request
// for a long time. The program must learn the new members before the last member that it knows is
// removed, or it could not find the journal again (protocol R78). Every second the tracker asks one
// node, and the nodes take turns. The connections stay open. A client that learns the members from
// its replicas calls take() instead, and then holds no connection to a node.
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

  // `known` identifies the expected journal. If its namespace id is nil, the nodes of `url` vote on
  // which journal is meant (R125). `on_change` is called with each newer configuration, which may
  // not be committed yet.
  MemberTracker(Seams seams, JournalUrl url, JournalIdentity known = {}, OnChange on_change = {});
  ~MemberTracker() noexcept(false) {}
  KJ_DISALLOW_COPY(MemberTracker);

  // Binds the tracker to the journal with this namespace. The call is ignored if the tracker
  // already has a namespace.
  void keep_to(Uuid namespace_id);
  // Begins to ask the nodes, unless the tracker already asks them.
  void track();
  // Takes the members from another source, and stops asking the nodes.
  // Precondition: `members` is not empty.
  void take(std::vector<std::string> members);

  // The highest txid that a node has reported as committed.
  TxId committed() const { return committed_; }
  // Returns the journal's current address. The address lists the newest members first. Then come
  // the hosts of the constructor's `url` that no configuration has named, because such a host may
  // be an alias of a member. The address includes the namespace id once the tracker knows that id.
  JournalUrl url() const;

 private:
  Task<void> ask_for_ever();
  // Asks one node for its members. Returns false if that node gave no answer about this journal.
  Task<bool> ask(std::string address);

  Seams seams_;
  JournalUrl given_;          // the caller's address, with the namespace once that is known
  JournalIdentity journal_;   // the journal that each question names
  const OnChange on_change_;  // may be empty
  NewestMembers newest_;      // the newest configuration that any node has reported
  // The addresses of the members; empty before an answer.
  std::vector<std::string> members_;
  std::set<std::string> named_;  // all addresses that any configuration has named
  TxId committed_;               // the highest committed txid that a node has reported
  bool asks_ = false;            // ask_for_ever() runs
  std::map<std::string, kj::Own<NodeConnection>> connections_;  // by address; null after a failure
  Tasks tasks_;                                                 // destroyed first
};

}  // namespace varve
