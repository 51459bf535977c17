// The replicas that are connected to this node for one journal, as they speak of themselves.
//
// Threads: the event loop's.
#pragma once

#include <kj/common.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "journal/node/lease/passed_questions.h"
#include "journal/wire/wire.h"

namespace varve {

class ReplicaTable {
 public:
  // One replica's row, for as long as this object lives.
  class Row {
   public:
    // Precondition: !table.has_namesake(replica). The table and the questions outlive it.
    Row(ReplicaTable& table, wire::ReplicaInfo replica, PassedQuestions& questions);
    ~Row();
    KJ_DISALLOW_COPY(Row);

    void update(wire::ReplicaInfo replica);

   private:
    ReplicaTable& table_;
    const Uuid id_;
  };

  // `changed` is called when there are others, when one has another role, when one says
  // something new of its state, and when one passes the txid of another's digest. The clock
  // outlives the table.
  ReplicaTable(const Clock& clock, std::function<void()> changed)
      : clock_(clock), changed_(std::move(changed)) {}

  // Another process has that name, or the very same one is here already.
  bool has_namesake(const wire::ReplicaInfo& replica) const;
  // This replica was turned away. True: two processes have its name, because the other one has
  // reported since this one's last attempt. For some seconds all() tells that as a problem.
  bool note_turned_away(const wire::ReplicaInfo& replica);
  std::vector<wire::ReplicaInfo> all() const;
  // See wire::RollCall.
  std::vector<wire::ReplicaInfo> gone() const;
  // The way to the active replica; null: it is not connected here.
  PassedQuestions* active() const;
  // The same to the one of that name.
  PassedQuestions* named(const std::string& name) const;

 private:
  struct Entry {
    wire::ReplicaInfo replica;
    PassedQuestions* questions;
    std::string namesake = {};  // what is said of it
    std::chrono::nanoseconds namesake_until{0};
    std::optional<std::uint64_t> told_at_refusal{};  // its told_us when a namesake last came
  };

  struct Gone {
    wire::ReplicaInfo replica;
    std::chrono::nanoseconds since;
  };

  bool has_vote_between(TxId after, TxId last) const;
  void remember(wire::ReplicaInfo replica);
  void forget_gone(const std::string& name);

  const Clock& clock_;
  const std::function<void()> changed_;
  std::map<Uuid, Entry> entries_;
  std::vector<Gone> gone_;
};

}  // namespace varve
