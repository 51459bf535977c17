// Bounds the memory of the large answers that a port has not sent yet (Q11). Waiters for one answer
// share its bytes, which count once.
//
// A query whose answer does not fit may wait in a line, reserve room, and run again. Smaller
// answers may pass that line, but they take so little that each reservation succeeds in the end
// (Q12).
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "varve/query.h"

namespace varve {

// Bytes that count in an AnswerBudget while the last pointer to this struct lives.
struct BudgetShare {
  std::size_t bytes = 0;
  bool has_passed_line = false;
};

struct SharedAnswer {
  explicit SharedAnswer(Answer given) : answer(std::move(given)) {}

  const Answer answer;
  std::uint64_t tag = 0;                     // of a watch; see SeenAnswer
  std::shared_ptr<const BudgetShare> share;  // of the AnswerBudget that has admitted it
  std::once_flag encoded;
  std::shared_ptr<const void> response;  // the encoding of the HTTP interface, for all its threads
};
using SharedCompletion = std::function<void(Result<std::shared_ptr<SharedAnswer>>)>;

class AnswerBudget {
 public:
  using Share = std::shared_ptr<const BudgetShare>;

  // The least size of each room.
  static constexpr std::size_t kBytesOfQueries = 32U << 20;
  // A query can run again, but a call or a write has had its effect.
  static constexpr std::size_t kBytesOfEffects = 128U << 20;
  // Such an answer is always taken, because the number of open requests bounds those.
  static constexpr std::size_t kSmallBytes = 4096;

  explicit AnswerBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  static AnswerBudget of_queries(std::size_t answer_bytes_max);
  static AnswerBudget of_effects(std::size_t answer_bytes_max);

  static bool is_large(const Answer& answer) { return answer.reply.data.size() > kSmallBytes; }
  static Error no_room() {
    return {ErrorCode::kBusy, "too many bytes of answers wait for their clients: ask again"};
  }

  std::size_t held_bytes() const { return counts_->held; }
  // Counts these bytes, also beyond the bound, until the result is dropped.
  Share hold(std::size_t bytes, bool has_passed_line = false) const;
  // False: the answer does not fit. `reserved` is from reserve(), or null.
  bool admit(SharedAnswer& large, const Share& reserved = nullptr) const;

  // The query counts as one in the line until the result is dropped. The caller keeps the order.
  std::shared_ptr<const void> join_line() const;
  // For the first query in the line. Null: the bytes do not fit yet.
  Share reserve(std::size_t bytes) const;

 private:
  struct Counts {
    std::mutex admitting;
    std::atomic<std::size_t> held = 0;
    std::atomic<std::size_t> passed = 0;  // of `held`, by answers that have passed the line
    std::atomic<std::size_t> in_line = 0;
  };

  bool fits(std::size_t bytes) const;

  std::size_t bytes_max_;
  // A copy is the same room, and a share may outlive the port.
  std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
};

}  // namespace varve
