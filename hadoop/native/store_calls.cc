#include "hadoop/native/store_calls.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <utility>

#include "base/result.h"

namespace varve::hadoop {

Result<std::string> StoreCalls::ask(std::string request, std::chrono::seconds limit,
                                    const std::stop_token& stop) {
  struct Answer {
    std::mutex mutex;
    std::condition_variable_any given;
    std::optional<std::string> bytes;
  };
  const auto answer = std::make_shared<Answer>();
  const std::uint64_t number = add(std::exchange(request, {}), [answer](std::string bytes) {
    const std::lock_guard lock(answer->mutex);
    answer->bytes = std::move(bytes);
    answer->given.notify_one();
  });
  {
    std::unique_lock lock(answer->mutex);
    answer->given.wait_for(lock, stop, limit, [&] { return answer->bytes.has_value(); });
    if (std::optional<std::string>& bytes = answer->bytes) return std::move(*bytes);
  }
  const std::lock_guard lock(mutex_);
  waiting_.erase(number);
  if (stop.stop_requested()) return fail(ErrorCode::kIo, "the store is being closed");
  return fail(ErrorCode::kIo, fmt::format("no answer within {} s", limit.count()));
}

void StoreCalls::tell(const std::string& request, const std::function<void()>& answered) {
  add(request, [answered](const std::string&) { answered(); });
}

std::uint64_t StoreCalls::add(const std::string& request, Answered answered) {
  const std::lock_guard lock(mutex_);
  waiting_.emplace(++last_number_, std::move(answered));
  requests_.number(last_number_).bytes(request);
  arrived_.notify_one();
  return last_number_;
}

std::string StoreCalls::take() {
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, std::chrono::milliseconds(100), [this] { return requests_.size() > 0; });
  return requests_.take();
}

void StoreCalls::answer(std::uint64_t number, std::string answer) {
  std::unique_lock lock(mutex_);
  const auto waiting = waiting_.extract(number);
  lock.unlock();
  if (waiting) waiting.mapped()(std::move(answer));
}

}  // namespace varve::hadoop
