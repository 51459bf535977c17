// The answer to a query, now and again whenever it changes: docs/programming/resource-manager.md.
//
//   const varve::QueryWatch watch = client->watch_query(question, [](auto answer) {
//     if (const auto page = varve::answer_as<Page>(answer)) show(page->root().getJobs());
//   });
//
// A Client and a Replica have watch_query(). The first answer is linearizable. A watch may skip a
// state, but never the newest state, and its txids never go back. A watch continues across
// failovers.
// A watch ends with kRefused when a restore or a recovery would give an older txid.
// Threads: the function is called as the completion of a query is. Dropping the watch waits for a
//          call on another thread, and no call follows. The function itself may drop the watch.
// Errors:  kBusy says once that no replica serves the watch now, and the watch goes on. Any other
//          error is the last call: an error of a query, or kRefused when each replica has too
//          many watches.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "varve/capnp.h"
#include "varve/query.h"

namespace varve {

// Of one replica, from all clients.
inline constexpr std::size_t kWatchesMax = 262'144;
inline constexpr std::size_t kWatchedQuestionBytesMax = 256U << 20;

// Waits for an answer that differs from `last`. nullopt: no such answer has come within the time.
// `source` is a Client or a Replica. Do not call this function in a completion.
template <typename Source>
Result<std::optional<Answer>> wait_for_change(Source& source, Bytes question, const Answer& last,
                                              std::chrono::milliseconds within) {
  std::promise<Result<std::optional<Answer>>> promise;
  auto changed = promise.get_future();
  bool has_come = false;
  const QueryWatch watch = source.watch_query(
      question,
      [&](Result<Answer> answer) {
        if ((answer || answer.error().code() != ErrorCode::kBusy) && !std::exchange(has_come, true))
          promise.set_value(std::move(answer));
      },
      SeenAnswer::of(last));
  if (changed.wait_for(std::min<std::chrono::milliseconds>(within, std::chrono::years(1))) !=
      std::future_status::ready)
    return std::nullopt;
  return changed.get();
}

// The checked data of a reply. Its Readers are valid as long as this object, or a copy of this
// object.
template <typename T>
class TypedAnswer {
 public:
  explicit TypedAnswer(Bytes checked) : held_(std::make_shared<Held>(checked)) {}
  typename T::Reader root() const { return held_->message.template root<T>(); }

 private:
  struct Held {
    explicit Held(Bytes given)
        : bytes(given.begin(), given.end()), message(bytes, MessageView::kUnlimited) {}
    ~Held() noexcept {}
    const std::vector<std::byte> bytes;
    MessageView message;
  };
  std::shared_ptr<Held> held_;
};

// Passes an error on, and fails if Reply::data is no T. A newer program's fields do not matter.
template <typename T>
Result<TypedAnswer<T>> answer_as(const Result<Answer>& answer) {
  if (!answer) return fail(answer.error());
  const Bytes data = std::as_bytes(std::span(answer->reply.data));
  if (const Result<void> fits = check_message<T>(data, UnknownFields::kKept); !fits)
    return fail(
        fits.error().within("reading the answer with code " + std::to_string(answer->reply.code)));
  return TypedAnswer<T>(data);
}

}  // namespace varve
