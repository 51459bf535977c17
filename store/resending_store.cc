#include "store/resending_store.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/patience.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

constexpr unsigned kResentRequestsMax = 3;
// A large write gets the time that it needs at a megabyte a second.
constexpr nanoseconds kSendingTimeOfAByte = std::chrono::microseconds(1);

// An answer about the object, and not about the store.
template <typename T>
bool is_about_the_object(const Result<T>& answer) {
  return answer || answer.error().code() == ErrorCode::kNotFound ||
         answer.error().code() == ErrorCode::kExists;
}

class ResendingStore final : public AsyncStore {
 public:
  ResendingStore(Clock& clock, kj::Own<AsyncStore> store, nanoseconds lease)
      : clock_(clock), store_(kj::mv(store)), lease_(lease) {}

  const std::string& address() const override { return store_->address(); }
  StoreTraits traits() const override { return store_->traits(); }
  // S23: a request without an answer is a break, also when a later one has hidden it.
  std::uint64_t reconnects() const override { return store_->reconnects() + overtaken_; }
  void reroute() override { store_->reroute(); }
  std::vector<std::string> problems() const override { return store_->problems(); }
  kj::Promise<Result<std::vector<std::string>>> stall_risks() override {
    return store_->stall_risks();
  }
  kj::Promise<void> changed(std::string name) override { return store_->changed(std::move(name)); }

  kj::Promise<Result<void>> create(std::string name, Bytes bytes) override {
    return put(&AsyncStore::create, std::move(name), bytes);
  }
  kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) override {
    return put(&AsyncStore::overwrite, std::move(name), bytes);
  }
  kj::Promise<Result<void>> remove(std::string name) override {
    return call<void>([this, name = std::move(name)] { return store_->remove(name); }, 0);
  }
  kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) override {
    return call<StoreBytes>(
        [this, name = std::move(name), read] { return store_->get(name, read); }, std::nullopt);
  }
  kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) override {
    return call<StoreNames>([this, folder = std::move(folder),
                             after = std::move(after)] { return store_->list(folder, after); },
                            std::nullopt);
  }
  kj::Promise<Result<StoreNames>> list_any(std::string folder) override {
    return call<StoreNames>([this, folder = std::move(folder)] { return store_->list_any(folder); },
                            std::nullopt);
  }

 private:
  template <typename T>
  using Request = std::function<kj::Promise<Result<T>>()>;
  using Put = kj::Promise<Result<void>> (AsyncStore::*)(std::string, Bytes);

  kj::Promise<Result<void>> put(Put verb, std::string name, Bytes bytes) {
    return call<void>(
        [this, verb, name = std::move(name), kept = StoreBytes(bytes.begin(), bytes.end())] {
          return std::invoke(verb, *store_, name, kept);
        },
        bytes.size());
  }

  // A silent server may also slow the reads of the others down, as in MinIO. A read that has met it
  // must not wait for twice that time.
  nanoseconds time_for(std::optional<std::size_t> written_bytes) const {
    const nanoseconds usual = std::max(lease_ / 4, 2 * slowest_);
    if (!written_bytes) return std::min(usual, 2 * lease_);
    return usual + kSendingTimeOfAByte * static_cast<std::int64_t>(*written_bytes);
  }

  // `written_bytes`: nullopt for a read. The call ends with its first request at the latest.
  template <typename T>
  Task<Result<T>> call(Request<T> request, std::optional<std::size_t> written_bytes) {
    bool is_resent = false;
    const nanoseconds slow_after = time_for(written_bytes);
    kj::Promise<Result<T>> later = resend(request, slow_after, is_resent);
    kj::Promise<Result<T>> first = timed(request);
    Result<T> answer = co_await first.exclusiveJoin(kj::mv(later));
    // S7: a refusal says nothing about the other request.
    if (is_resent && written_bytes && !is_about_the_object(answer))
      co_return fail(answer.error().with_code(ErrorCode::kIo));
    co_return std::move(answer);
  }

  // Ends only with an answer about the object.
  template <typename T>
  Task<Result<T>> resend(const Request<T>& request, nanoseconds slow_after, bool& is_resent) {
    Route route = current_route();
    co_await run_out(clock_, slow_after);
    is_resent = true;
    std::optional<Result<T>> answer;
    Signal answered;
    unsigned under_way = 0;
    Tasks requests;
    for (nanoseconds pause = slow_after; !answer;) {
      if (under_way < kResentRequestsMax) {
        // Many calls are slow at once, and only the first of them chooses another server.
        if (route == current_route()) leave_route();
        route = current_route();
        ++under_way;
        requests.add(timed(request).then([&](Result<T> one) {
          --under_way;
          if (answer || !is_about_the_object(one)) return;
          answer = std::move(one);
          answered.raise();
        }));
      }
      pause = std::min(2 * pause, std::max(lease_, slow_after));
      co_await answered.wait().exclusiveJoin(run_out(clock_, pause));
    }
    ++overtaken_;
    co_return std::move(*answer);
  }

  // A store that is slow for all gets no second requests: they would only add to its load.
  template <typename T>
  Task<Result<T>> timed(const Request<T>& request) {
    const nanoseconds sent = clock_.now();
    Result<T> answer = co_await request();
    const nanoseconds now = clock_.now();
    CHECK(now >= sent);
    if (is_about_the_object(answer) && (now - sent >= slowest_ || now - slowest_at_ > lease_)) {
      slowest_ = now - sent;
      slowest_at_ = now;
    }
    co_return std::move(answer);
  }

  // The other users of the store may have changed its connection too.
  using Route = std::pair<std::uint64_t, std::uint64_t>;
  Route current_route() const { return {reroutes_, store_->reconnects()}; }
  void leave_route() {
    ++reroutes_;
    store_->reroute();
  }

  Clock& clock_;
  kj::Own<AsyncStore> store_;
  const nanoseconds lease_;
  nanoseconds slowest_{0};  // of the answers within a lease
  nanoseconds slowest_at_{0};
  std::uint64_t reroutes_ = 0;
  std::uint64_t overtaken_ = 0;  // first requests
};

}  // namespace

kj::Own<AsyncStore> resending_store(Clock& clock, kj::Own<AsyncStore> store, nanoseconds lease) {
  CHECK(lease.count() > 0, store->address());
  return kj::heap<ResendingStore>(clock, kj::mv(store), lease);
}

}  // namespace varve
