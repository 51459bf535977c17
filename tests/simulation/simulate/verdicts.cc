#include "tests/simulation/simulate/verdicts.h"

#include <fmt/format.h>

namespace varve::sim {

Verdicts::Id Verdicts::submit(Witness witness) {
  transactions_.push_back({.witness = witness});
  return transactions_.size() - 1;
}

Verdicts::Effects Verdicts::after(Effects before, Id id) {
  const auto [found, is_new] = effects_.try_emplace({before, id}, steps_.size() + 1);
  if (is_new) steps_.push_back(found->first);
  return found->second;
}

void Verdicts::told(Id id, const Result<Committed>& result) {
  if (result)
    hear(id, true, "its acknowledgement", Witness::kLeader);
  else if (result.error().cause() == ErrorCause::kSkipped)
    hear(id, false, "its refusal", Witness::kLeader);
}

void Verdicts::shown(const std::string& who, TxId txid, Effects effects) {
  std::vector<bool> is_applied(transactions_.size());
  for (; effects != 0; effects = steps_.at(effects - 1).first)
    is_applied.at(steps_.at(effects - 1).second) = true;
  for (Id id = 0; id < transactions_.size(); ++id)
    if (const TxId own = transactions_[id].txid; own != TxId() && own <= txid)
      hear(id, is_applied[id], who, Witness::kAnybody);
}

// At any other txid the transaction is a repeat.
void Verdicts::read(const std::string& who, Id id, TxId txid, bool is_applied) {
  if (transactions_.at(id).txid == txid) hear(id, is_applied, who, Witness::kLeader);
}

void Verdicts::hear(Id id, bool is_applied, const std::string& who, Witness witness) {
  Transaction& transaction = transactions_.at(id);
  std::optional<Verdict>& verdict = transaction.verdict;
  const bool counts = witness >= transaction.witness;
  if (is_applied && !counts) return;
  if (!verdict && counts) verdict = Verdict{is_applied, who};
  if (!verdict || verdict->is_applied == is_applied) return;
  judge_.broken(fmt::format("risky transaction {} (txid {}) is applied by {}, and skipped by {}",
                            id, transaction.txid.value, is_applied ? who : verdict->witness,
                            is_applied ? verdict->witness : who));
}

void Verdicts::forget_after(TxId kept) {
  for (Transaction& transaction : transactions_) {
    if (transaction.txid > kept) transaction.txid = TxId();
    if (transaction.txid == TxId() || (transaction.verdict && !transaction.verdict->is_applied))
      transaction.verdict.reset();
  }
}

}  // namespace varve::sim
