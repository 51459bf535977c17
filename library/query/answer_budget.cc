#include "library/query/answer_budget.h"

#include <algorithm>

namespace varve {
namespace {

// A room has at least this many times `answer_bytes_max`. So each answer fits while half of the
// room is free.
constexpr std::size_t kLargestAnswersInBudget = 8;

// An answer may take a quarter of the free bytes, so unread answers leave room for smaller ones.
bool is_quarter_of_rest(std::size_t bytes, std::size_t taken, std::size_t all) {
  return taken + (4 * bytes) <= all;
}

}  // namespace

AnswerBudget AnswerBudget::of_queries(std::size_t answer_bytes_max) {
  return AnswerBudget(std::max(kBytesOfQueries, kLargestAnswersInBudget * answer_bytes_max));
}

AnswerBudget AnswerBudget::of_effects(std::size_t answer_bytes_max) {
  return AnswerBudget(std::max(kBytesOfEffects, kLargestAnswersInBudget * answer_bytes_max));
}

AnswerBudget::Share AnswerBudget::hold(std::size_t bytes, bool has_passed_line) const {
  counts_->held += bytes;
  if (has_passed_line) counts_->passed += bytes;
  return {new BudgetShare{bytes, has_passed_line}, [counts = counts_](const BudgetShare* share) {
            counts->held -= share->bytes;
            if (share->has_passed_line) counts->passed -= share->bytes;
            delete share;
          }};
}

// An empty room takes any size, because `answer_bytes_max` does not bound the reply to a write.
bool AnswerBudget::fits(std::size_t bytes) const {
  return held_bytes() == 0 || is_quarter_of_rest(bytes, held_bytes(), bytes_max_);
}

bool AnswerBudget::admit(SharedAnswer& large, const Share& reserved) const {
  if (large.share != nullptr) return true;
  const std::size_t bytes = large.answer.reply.data.size();
  const std::scoped_lock lock(counts_->admitting);
  const bool passes_line = reserved == nullptr && counts_->in_line > 0;
  if (reserved != nullptr) {
    // The state may have changed since the first run, so the answer may grow into all free bytes.
    if (bytes > reserved->bytes && held_bytes() + bytes - reserved->bytes > bytes_max_)
      return false;
  } else if (!fits(bytes)) {
    return false;
  }
  // Answers that pass the line share a quarter of the room. So the first query in the line fits
  // once the older answers are read.
  if (passes_line && !is_quarter_of_rest(bytes, counts_->passed, bytes_max_ / 4)) return false;
  large.share = hold(bytes, passes_line);
  return true;
}

std::shared_ptr<const void> AnswerBudget::join_line() const {
  ++counts_->in_line;
  return {counts_.get(), [counts = counts_](const void*) { --counts->in_line; }};
}

AnswerBudget::Share AnswerBudget::reserve(std::size_t bytes) const {
  const std::scoped_lock lock(counts_->admitting);
  return fits(bytes) ? hold(bytes) : nullptr;
}

}  // namespace varve
