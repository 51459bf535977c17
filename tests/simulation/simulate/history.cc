#include "tests/simulation/simulate/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <iterator>

namespace varve::sim {
namespace {

std::uint64_t hash_of(std::string_view text) {
  return std::hash<std::string_view>()(text);
}

bool may_have_taken_effect(ErrorCode code) {
  return code == ErrorCode::kOutcomeUnknown || code == ErrorCode::kExpired ||
         code == ErrorCode::kOutOfOrder;
}

}  // namespace

StateMark StateMark::after(TxId txid, std::string_view transaction) const {
  constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;
  return {transactions + 1, (((hash * kOdd) + txid.value) * kOdd) + hash_of(transaction)};
}

void History::blame(Id id, std::string_view what) {
  judge_.broken(fmt::format("transaction #{} {}", id, what));
}

// --- Submitters ---

std::size_t History::new_submitter() {
  lines_.emplace_back();
  return lines_.size() - 1;
}

History::Submitted History::submit(std::size_t submitter, Fitness fitness, std::size_t padding) {
  const Id id = transactions_.size();
  std::string text = fmt::format("{}{}#", static_cast<char>(fitness), id);
  text.append(padding, '.');
  Line& line = lines_.at(submitter);
  transactions_.push_back({submitter, line.submitted.size(), fitness, hash_of(text), ++events_});
  line.submitted.push_back(id);
  return {id, std::move(text)};
}

void History::told(Id id, const Result<Committed>& result) {
  Transaction& told = transactions_.at(id);
  if (told.number != lines_[told.submitter].told++)
    return blame(id, "is completed twice, or before an earlier one");
  told.told_at = ++events_;
  if (!result) {
    if (const auto ticket = result.error().ticket()) tickets_.emplace_back(id, *ticket);
    if (!may_have_taken_effect(result.error().code())) told_outcome(id, Outcome::kNever);
    return;
  }
  if (told.place == 0) return blame(id, "is acknowledged, and no replica has applied it");
  if (result->reply.code != told.place || result->txid != log_[told.place - 1].txid)
    return blame(id, "has got the answer of another one");
  visible_ = std::max(visible_, result->txid);
}

bool History::has_told_all(std::size_t submitter) const {
  return lines_[submitter].told == lines_[submitter].submitted.size();
}

void History::told_outcome(Id id, Outcome outcome) {
  Transaction& told = transactions_.at(id);
  if (outcome == Outcome::kCommitted && told.place == 0)
    blame(id, "is said to be committed, and is in no state");
  if (outcome != Outcome::kNever) return;
  told.refused = true;
  if (told.place != 0) blame(id, "is refused, and has taken effect");
}

// --- Replicas and readers ---

bool History::has(StateMark state) const {
  if (state.transactions == 0) return state == StateMark();
  return state.transactions <= log_.size() && log_[state.transactions - 1].state == state;
}

StateMark History::state_at(TxId txid) const {
  const auto behind = std::ranges::upper_bound(log_, txid, {}, &Entry::txid);
  return behind == log_.begin() ? StateMark() : std::prev(behind)->state;
}

bool History::may_show(TxId txid, StateMark state) const {
  if (!kept_ || txid <= *kept_) return state == state_at(txid);
  return has(state) && state.transactions >= state_at(*kept_).transactions &&
         state.transactions <= state_at(txid).transactions;
}

void History::applied(const std::string& who, StateMark before, TxId txid,
                      std::string_view transaction) {
  if (before == end()) return append(who, txid, transaction);
  if (has(before.after(txid, transaction))) return;
  judge_.broken(fmt::format("{} applies \"{}\" as txid {} in place {}, which is another history",
                            who, transaction.substr(0, 12), txid.value, before.transactions + 1));
}

void History::append(const std::string& who, TxId txid, std::string_view transaction) {
  Id id = transactions_.size();
  if (!transaction.empty())
    std::from_chars(transaction.data() + 1, transaction.data() + transaction.size(), id);
  if (id >= transactions_.size() || transactions_[id].hash != hash_of(transaction))
    return judge_.broken(
        fmt::format("{} applies txid {}, which nobody submitted", who, txid.value));
  Transaction& taken = transactions_[id];
  if (taken.place != 0) return blame(id, "takes effect twice");
  if (taken.refused) return blame(id, "was refused, and takes effect");
  if (txid <= last_txid()) return blame(id, "has no higher txid than the one before");
  // A leader applies all that older terms have committed before its own term begins.
  if (taken.term != Epoch() && epochs_.upper_bound(taken.term) != epochs_.end())
    return blame(
        id, fmt::format("was submitted in epoch {}, and lands in a later term", taken.term.value));
  check_order(id);
  agree_on(who, txid, transaction);
  log_.push_back({txid, id, end().after(txid, transaction)});
  taken.place = log_.size();
}

// A submitter must have heard that a transaction has failed before it submits one that passes it.
void History::check_order(Id id) {
  const Transaction& taken = transactions_[id];
  Line& line = lines_[taken.submitter];
  if (taken.number < line.passed) return blame(id, "was overtaken by a later one");
  for (; line.passed < taken.number; ++line.passed) {
    const Transaction& missing = transactions_[line.submitted[line.passed]];
    if (missing.fitness == Fitness::kFit && missing.told_at > taken.submitted_at)
      blame(id, fmt::format("takes effect behind the missing #{}", line.submitted[line.passed]));
  }
  ++line.passed;
}

void History::loaded(const std::string& who, StateMark state) {
  if (!has(state)) judge_.broken(who + " loads an image of another history", Rule::kGoodImages);
}

void History::began_reign(const std::string& who, Epoch epoch, StateMark state) {
  if (!has(state)) return judge_.broken(who + " leads with a state of another history");
  if (const std::optional<TxId> kept = std::exchange(kept_, std::nullopt)) {
    if (state != end() && log_[state.transactions].txid <= *kept)
      judge_.broken(fmt::format("{} leads without txid {}, and all up to txid {} was promised", who,
                                log_[state.transactions].txid.value, kept->value));
    go_back_to(state);
  }
  ++reigns_;
  if (!epochs_.insert(epoch).second)
    judge_.broken(fmt::format("{} begins epoch {} a second time", who, epoch.value));
}

void History::read(const std::string& who, TxId txid, std::string_view transaction) {
  if (!kept_) agree_on(who, txid, transaction);
}

void History::agree_on(const std::string& who, TxId txid, std::string_view transaction) {
  const std::uint64_t hash = hash_of(transaction);
  if (hashes_.emplace(txid, hash).first->second != hash)
    judge_.broken(fmt::format("{} has another txid {} than was seen before", who, txid.value));
}

void History::gave_latest(const std::string& who, TxId due, TxId given) {
  if (given < due)
    judge_.broken(fmt::format("the latest view of {} has txid {}, and txid {} was visible before",
                              who, given.value, due.value),
                  Rule::kFreshLatest);
  const auto behind = std::ranges::upper_bound(log_, given, {}, &Entry::txid);
  if (behind != log_.begin()) visible_ = std::max(visible_, std::prev(behind)->txid);
}

// --- Disasters ---

void History::may_lose_behind(TxId kept) {
  ++setbacks_;
  kept_ = kept;
  verdicts.forget_after(kept);
  visible_ = TxId();
}

void History::go_back_to(StateMark state) {
  ++setbacks_;
  for (; log_.size() > state.transactions; log_.pop_back()) {
    transactions_[log_.back().id].place = 0;
    transactions_[log_.back().id].refused = true;
  }
  hashes_.erase(hashes_.upper_bound(last_txid()), hashes_.end());
  visible_ = std::min(visible_, last_txid());
  verdicts.forget_after(last_txid());
  tickets_.clear();
  epochs_.clear();
}

}  // namespace varve::sim
