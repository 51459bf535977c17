#include "base/real/real_stores.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>

#include "base/real/thread_pool.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/start_thread.h"

namespace varve {
namespace {

// The calls that a store still answers must not queue behind those to a frozen server. A call over
// HTTP has three file descriptors.
constexpr unsigned kStoreCallsMax = 64;

// Null while this thread runs no call to a store.
thread_local const std::atomic<bool>* call_is_abandoned = nullptr;

// Takes the news of a watch to the loop. A store may keep its watches for longer than the loop
// runs.
struct WatchBell {
  std::mutex mutex;
  LoopMailbox* mailbox = nullptr;  // under mutex
  Signal* signal = nullptr;        // the loop's
};

class ThreadedStore final : public AsyncStore {
 public:
  ThreadedStore(LoopMailbox& mailbox, Clock& clock, std::string address)
      : clock_(clock),
        address_(std::move(address)),
        pool_(mailbox, {.name = "varve-store-", .threads_max = kStoreCallsMax}) {
    bell_->mailbox = &mailbox;
    bell_->signal = &woken_;
  }
  ~ThreadedStore() noexcept override {
    if (store_) store_->cancel();
    const std::lock_guard lock(bell_->mutex);
    bell_->mailbox = nullptr;
    bell_->signal = nullptr;
  }
  KJ_DISALLOW_COPY(ThreadedStore);

  kj::Promise<Result<void>> open(const StoreOpener& own, const StoreAddress& address) {
    using Opened = Result<std::shared_ptr<Store>>;
    if (store_) return ok();
    const auto find = [own, address] {
      Opened store = own ? own(address) : Opened(nullptr);
      return store && *store == nullptr ? open_builtin_store(address) : store;
    };
    return run(find).then([this](Opened store) -> Result<void> {
      if (!store) return fail(store.error());
      if (store_) return ok();
      traits_ = (*store)->traits();
      if (traits_.object_bytes_max < 1024 || traits_.poll_interval.count() <= 0 ||
          traits_.lease <= traits_.poll_interval) {
        return fail(ErrorCode::kInvalidArgument, address_ +
                                                     ": a store needs object_bytes_max >= 1024 and "
                                                     "lease > poll_interval > 0");
      }
      store_ = std::move(*store);
      return ok();
    });
  }

  const std::string& address() const override { return address_; }
  StoreTraits traits() const override { return traits_; }
  std::uint64_t reconnects() const override {
    const auto count = [this] { return Result<std::uint64_t>(store_->reconnects()); };
    return exception_as_error(address_, count).value_or(0);
  }
  void reroute() override {
    // A store that fails here gets the second call on its old connection.
    [[maybe_unused]] const Result<void> rerouted = exception_as_error(address_, [this] {
      store_->reroute();
      return ok();
    });
  }
  std::vector<std::string> problems() const override {
    using Lines = std::vector<std::string>;
    const Result<Lines> told =
        exception_as_error(address_, [this] { return Result<Lines>(store_->problems()); });
    return told ? *told : Lines();
  }
  kj::Promise<Result<std::vector<std::string>>> stall_risks() override {
    return run([this] { return store_->stall_risks(); });
  }

  kj::Promise<Result<void>> create(std::string name, Bytes bytes) override {
    if (Result<void> fit = check_object_name(name); !fit) return fit;
    return run([this, name, copy = StoreBytes(bytes.begin(), bytes.end())] {
      return store_->create(name, copy);
    });
  }
  kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) override {
    if (Result<void> fit = check_object_name(name); !fit) return fit;
    return run([this, name, copy = StoreBytes(bytes.begin(), bytes.end())] {
      return store_->overwrite(name, copy);
    });
  }
  kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) override {
    if (const auto fit = check_object_name(name); !fit)
      return Result<StoreBytes>(fail(fit.error()));
    return run([this, name, read] { return store_->get(name, read); });
  }
  kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) override {
    if (const auto fit = check_folder_name(folder); !fit)
      return Result<StoreNames>(fail(fit.error()));
    return run([this, folder, after] { return store_->list(folder, after); });
  }
  kj::Promise<Result<StoreNames>> list_any(std::string folder) override {
    if (const auto fit = check_folder_name(folder); !fit)
      return Result<StoreNames>(fail(fit.error()));
    return run([this, folder] { return store_->list_any(folder); });
  }
  kj::Promise<Result<void>> remove(std::string name) override {
    if (Result<void> fit = check_object_name(name); !fit) return fit;
    return run([this, name] { return store_->remove(name); });
  }
  kj::Promise<void> changed(std::string name) override {
    const auto ring = [bell = bell_] {
      const std::lock_guard lock(bell->mutex);
      if (bell->mailbox == nullptr) return;
      bell->mailbox->post([bell] {
        if (bell->signal != nullptr) bell->signal->raise();
      });
    };
    const Result<void> watching = exception_as_error(address_, [&] {
      store_->watch(name, ring);
      return ok();
    });
    if (!watching) return clock_.after(traits_.poll_interval);
    const auto interval = std::max(traits_.poll_interval, traits_.watched_poll_interval);
    return clock_.after(interval).exclusiveJoin(woken_.wait());
  }

 private:
  template <typename Call>
  kj::Promise<std::invoke_result_t<Call>> run(Call call) {
    const auto is_abandoned = std::make_shared<std::atomic<bool>>(false);
    auto on_thread = [this, call = std::move(call), is_abandoned] {
      call_is_abandoned = is_abandoned.get();
      KJ_DEFER(call_is_abandoned = nullptr);
      return exception_as_error(address_, call);
    };
    return run_on(pool_, std::move(on_thread), /*may_be_left=*/true)
        .attach(kj::defer([is_abandoned] { *is_abandoned = true; }));
  }

  Clock& clock_;
  std::string address_;
  std::shared_ptr<Store> store_;  // set once, before the first call
  StoreTraits traits_;
  Signal woken_;
  std::shared_ptr<WatchBell> bell_ = std::make_shared<WatchBell>();
  ThreadPool pool_;  // last: its threads use the members above
};

class RealStores final : public Stores {
 public:
  RealStores(LoopMailbox& mailbox, Clock& clock, StoreOpener own)
      : mailbox_(mailbox), clock_(clock), own_(std::move(own)) {}

  kj::Promise<Result<kj::Own<AsyncStore>>> open(StoreAddress address) override {
    using Opened = Result<kj::Own<AsyncStore>>;
    const std::string text = to_string(address);
    const Result<void> started =
        start_thread([&] { stores_.try_emplace(text, mailbox_, clock_, text); });
    if (!started) return Opened(fail(started.error()));
    ThreadedStore& store = stores_.at(text);
    return store.open(own_, address).then([&store](const Result<void>& opened) -> Opened {
      TRY(opened);
      return kj::Own<AsyncStore>(&store, kj::NullDisposer::instance);
    });
  }

 private:
  LoopMailbox& mailbox_;
  Clock& clock_;
  StoreOpener own_;
  std::map<std::string, ThreadedStore> stores_;
};

}  // namespace

bool store_call_is_abandoned() {
  return call_is_abandoned != nullptr && *call_is_abandoned;
}

kj::Own<Stores> real_stores(LoopMailbox& mailbox, Clock& clock, StoreOpener own) {
  return kj::heap<RealStores>(mailbox, clock, std::move(own));
}

}  // namespace varve
