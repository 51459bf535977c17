// Keeps the address of a journal of any kind current. A client may outlive all the nodes that it
// was given, so it must learn the new members before the last old one is gone (protocol R78). The
// address of a journal without nodes never changes.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "journal/journal_url.h"
#include "journal/kinds/journal_kind.h"
#include "journal/quorum/status/member_tracker.h"

namespace varve {

class TrackedJournal {
 public:
  TrackedJournal(Seams seams, JournalUrl given) : given_(std::move(given)) {
    if (kind_of(given_).traits().has_nodes) members_ = kj::heap<MemberTracker>(seams, given_);
  }

  // See the methods of MemberTracker with the same names.
  void keep_to(Uuid namespace_id) {
    if (given_.namespace_id.is_nil()) given_.namespace_id = namespace_id;
    if (members_.get() != nullptr) members_->keep_to(namespace_id);
  }
  void track() {
    if (members_.get() != nullptr) members_->track();
  }
  void take(std::vector<std::string> members) {
    if (members_.get() != nullptr) members_->take(std::move(members));
  }
  JournalUrl url() const { return members_.get() == nullptr ? given_ : members_->url(); }

 private:
  JournalUrl given_;
  kj::Own<MemberTracker> members_;  // null: the journal has no nodes
};

}  // namespace varve
