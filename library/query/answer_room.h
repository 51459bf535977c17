// Bounds the memory of the large answers that a port has not sent yet (Q11). Waiters for one answer
// share its bytes, which count once.
//
// Threads: any. Only the replica's loop admits an answer.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "varve/query.h"

namespace varve {

struct SharedAnswer {
  explicit SharedAnswer(Answer given) : answer(std::move(given)) {}

  const Answer answer;
  std::uint64_t tag = 0;                 // of a watch; see SeenAnswer
  std::shared_ptr<const void> share;     // of the AnswerRoom that has admitted it
  std::shared_ptr<const void> response;  // the HTTP thread's encoding
};
using SharedCompletion = std::function<void(Result<std::shared_ptr<SharedAnswer>>)>;

class AnswerRoom {
 public:
  static constexpr std::size_t kBytesOfQueries = 32U << 20;
  // A query can run again, but a call or a write has had its effect.
  static constexpr std::size_t kBytesOfEffects = 128U << 20;
  // Such an answer is always taken, because the number of open requests bounds those.
  static constexpr std::size_t kSmallBytes = 4096;

  explicit AnswerRoom(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  static bool is_large(const Answer& answer) { return answer.reply.data.size() > kSmallBytes; }
  static Error no_room() {
    return {ErrorCode::kBusy, "too many bytes of answers wait for their clients: ask again"};
  }

  std::size_t held_bytes() const { return *held_; }
  // Counts these bytes, also beyond the bound, until the result is dropped.
  std::shared_ptr<const void> hold(std::size_t bytes) const {
    *held_ += bytes;
    return {held_.get(), [held = held_, bytes](const void*) { *held -= bytes; }};
  }
  // False: the answer does not fit. It may take a quarter of the free bytes, so unread answers
  // leave room for smaller ones. An empty room takes any size.
  bool admit(SharedAnswer& large) const {
    if (large.share != nullptr) return true;
    const std::size_t bytes = large.answer.reply.data.size();
    if (held_bytes() > 0 && held_bytes() + (4 * bytes) > bytes_max_) return false;
    large.share = hold(bytes);
    return true;
  }

 private:
  std::size_t bytes_max_;
  // A copy is the same room, and a share may outlive the port.
  std::shared_ptr<std::atomic<std::size_t>> held_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace varve
