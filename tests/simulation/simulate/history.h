// The one history of a seed: what was submitted, what the submitters were told, and what has taken
// effect in which order. Each report is compared with all earlier ones at once.
//
// A replica applies only what is committed. So the first replica that applies a transaction decides
// its place for all replicas, all kinds of journal and all later starts.
//
// Errors: a contradiction goes to the judge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/simulation/simulate/judge.h"
#include "tests/simulation/simulate/verdicts.h"
#include "varve/engine.h"

namespace varve::sim {

// Stands for a whole state.
struct StateMark {
  std::uint64_t transactions = 0;
  std::uint64_t hash = 0;  // of these transactions and their txids, in order

  StateMark after(TxId txid, std::string_view transaction) const;
  bool operator==(const StateMark&) const = default;
};

// The first letter of a transaction. A replica may refuse all but the fit ones.
enum class Fitness : char { kFit = '=', kUnfit = '!', kDoubtful = '?', kNew = '+' };

class History {
 public:
  using Id = std::size_t;  // of a transaction
  struct Submitted {
    Id id = 0;
    std::string text;
  };

  explicit History(Judge& judge) : verdicts(judge), judge_(judge) {}

  // --- Submitters. Each life of a process is another one. ---
  std::size_t new_submitter();
  Submitted submit(std::size_t submitter, Fitness fitness, std::size_t padding);
  // Only the term of this epoch may take it (protocol R95).
  void bind(Id id, Epoch term) { transactions_.at(id).term = term; }
  void told(Id id, const Result<Committed>& result);
  bool has_told_all(std::size_t submitter) const;
  // Of transactions whose outcome was unknown.
  const std::vector<std::pair<Id, Ticket>>& tickets() const { return tickets_; }
  void told_outcome(Id id, Outcome outcome);

  // --- Replicas and readers ---
  void applied(const std::string& who, StateMark before, TxId txid, std::string_view transaction);
  void loaded(const std::string& who, StateMark state);
  void began_reign(const std::string& who, Epoch epoch, StateMark state);
  // Without a transaction: a record of the journal itself.
  void read(const std::string& who, TxId txid, std::string_view transaction);
  // `due`: what visible() was when the reader asked.
  void gave_latest(const std::string& who, TxId due, TxId given);

  // --- Disasters ---
  // The next reign may begin with an earlier state, which has all transactions up to `kept`.
  void may_lose_behind(TxId kept);
  // What came behind this state never happened.
  void go_back_to(StateMark state);

  StateMark end() const { return log_.empty() ? StateMark() : log_.back().state; }
  TxId last_txid() const { return log_.empty() ? TxId() : log_.back().txid; }
  // How the last transaction begins. Precondition: there is one.
  std::string last_text() const { return "=" + std::to_string(log_.back().id) + "#"; }
  // The newest transaction that was acknowledged, or shown by a latest view.
  TxId visible() const { return visible_; }
  bool has(StateMark state) const;
  // How often something that was visible may have been lost.
  std::uint64_t setbacks() const { return setbacks_; }
  // Whether a replica may have this state at that txid. After a disaster, the records of the
  // restore take the txids of the lost transactions.
  bool may_show(TxId txid, StateMark state) const;
  // The state behind that transaction of the log.
  StateMark state_at(TxId txid) const;
  Epoch highest_epoch() const { return epochs_.empty() ? Epoch() : *epochs_.rbegin(); }
  std::uint64_t reigns() const { return reigns_; }

  Verdicts verdicts;  // of the transactions that have no place here

 private:
  static constexpr std::uint64_t kNotYet = UINT64_MAX;

  struct Transaction {
    std::size_t submitter = 0;
    std::size_t number = 0;  // among those of its submitter, from 0
    Fitness fitness = Fitness::kFit;
    std::uint64_t hash = 0;
    std::uint64_t submitted_at = 0;  // both by a counter of events
    std::uint64_t told_at = kNotYet;
    std::uint64_t place = 0;  // in the state, from 1; 0: it has none
    bool refused = false;
    Epoch term{};  // 0: any
  };
  struct Line {
    std::vector<Id> submitted;
    std::size_t told = 0;
    std::size_t passed = 0;  // none of the first so many may take effect any more
  };
  struct Entry {
    TxId txid;
    Id id = 0;
    StateMark state;  // behind it
  };

  void append(const std::string& who, TxId txid, std::string_view transaction);
  void check_order(Id id);
  void agree_on(const std::string& who, TxId txid, std::string_view transaction);
  void blame(Id id, std::string_view what);

  Judge& judge_;
  std::vector<Transaction> transactions_;
  std::vector<Line> lines_;  // by submitter
  std::vector<Entry> log_;
  std::map<TxId, std::uint64_t> hashes_;  // of all transactions and records that were seen
  std::vector<std::pair<Id, Ticket>> tickets_;
  std::set<Epoch> epochs_;
  std::optional<TxId> kept_;
  TxId visible_;
  std::uint64_t events_ = 0;
  std::uint64_t reigns_ = 0;
  std::uint64_t setbacks_ = 0;
};

}  // namespace varve::sim
