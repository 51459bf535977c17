// The transactions at which apply() may fail. Such a transaction can be in a state and be skipped
// later, so history.h cannot give it a place at its first apply(). The first answer, view or reader
// that tells of it gives its verdict: applied or skipped. All later ones must agree.
//
// Errors: a contradiction goes to the judge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/simulate/judge.h"
#include "varve/engine.h"

namespace varve::sim {

class Verdicts {
 public:
  using Id = std::size_t;  // of a transaction
  // Stands for those of the transactions that a state has applied. 0: none.
  using Effects = std::uint64_t;
  // Who gives a verdict. Where replicas of one build disagree, Varve promises less: a standby may
  // show a transaction that its leader skips.
  enum class Witness : std::uint8_t { kAnybody, kLeader, kNobody };

  explicit Verdicts(Judge& judge) : judge_(judge) {}

  Id submit(Witness witness);
  // An apply() has begun.
  void met(Id id, TxId txid) { transactions_.at(id).txid = txid; }
  Effects after(Effects before, Id id);

  void told(Id id, const Result<Committed>& result);
  // A view, or the answer to a query, is of this state at that txid.
  void shown(const std::string& who, TxId txid, Effects effects);
  // A reader of the log has given out the transaction at this txid, or has left it out.
  void read(const std::string& who, Id id, TxId txid, bool is_applied);

  // The log may have lost all after `kept`, and so the record of any skip.
  void forget_after(TxId kept);

 private:
  struct Verdict {
    bool is_applied = false;
    std::string witness;
  };
  struct Transaction {
    Witness witness = Witness::kAnybody;
    TxId txid{};  // 0: no apply() has met it
    std::optional<Verdict> verdict{};
  };
  using Step = std::pair<Effects, Id>;

  void hear(Id id, bool is_applied, const std::string& who, Witness witness);

  Judge& judge_;
  std::vector<Transaction> transactions_;
  std::vector<Step> steps_;  // the last one to each value of Effects, from 1
  std::map<Step, Effects> effects_;
};

}  // namespace varve::sim
