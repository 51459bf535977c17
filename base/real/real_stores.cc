#include "base/real/real_stores.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <unistd.h>

#include <future>
#include <map>
#include <mutex>
#include <system_error>

#include "base/real/open_seams.h"
#include "base/real/thread_pool.h"
#include "base/result.h"
#include "base/signal.h"
#include "store/back_end.h"
#include "store/store_address.h"
#include "store/store_contract.h"
#include "varve/version.h"

namespace varve {
namespace {

constexpr unsigned kStoreThreadsMax = 32;

template <typename Call>
auto exception_as_error(const std::string& address, const Call& call) -> decltype(call()) {
  try {
    return call();
  } catch (const std::exception& error) {
    return fail(ErrorCode::kIo, fmt::format("the store {} threw: {}", address, error.what()));
  } catch (...) {
    return fail(ErrorCode::kIo, fmt::format("the store {} threw an exception", address));
  }
}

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
        pool_(mailbox, {.name = "varve-store-", .threads_max = kStoreThreadsMax}) {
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

  kj::Promise<Result<void>> create(std::string name, Bytes bytes) override {
    return run([this, name, copy = StoreBytes(bytes.begin(), bytes.end())] {
      return store_->create(name, copy);
    });
  }
  kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) override {
    return run([this, name, copy = StoreBytes(bytes.begin(), bytes.end())] {
      return store_->overwrite(name, copy);
    });
  }
  kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) override {
    return run([this, name, read] { return store_->get(name, read); });
  }
  kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) override {
    return run([this, folder, after] { return store_->list(folder, after); });
  }
  kj::Promise<Result<void>> remove(std::string name) override {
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
    kj::Promise<void> polled = clock_.after(traits_.poll_interval);
    return watching ? polled.exclusiveJoin(woken_.wait()) : kj::mv(polled);
  }

 private:
  template <typename Call>
  kj::Promise<std::invoke_result_t<Call>> run(Call call) {
    return run_on(
        pool_, [this, call = std::move(call)] { return exception_as_error(address_, call); },
        /*may_be_left=*/true);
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
    try {
      ThreadedStore& store = stores_.try_emplace(text, mailbox_, clock_, text).first->second;
      return store.open(own_, address).then([&store](const Result<void>& opened) -> Opened {
        TRY(opened);
        return kj::Own<AsyncStore>(&store, kj::NullDisposer::instance);
      });
    } catch (const std::system_error& error) {
      return Opened(fail(ErrorCode::kBusy, "starting a thread: " + error.code().message()));
    }
  }

 private:
  LoopMailbox& mailbox_;
  Clock& clock_;
  StoreOpener own_;
  std::map<std::string, ThreadedStore> stores_;
};

// Looks beside libvarve.so, and then where the system looks for the program's libraries.
void* load_module(const std::string& file) {
  Dl_info self{};
  const std::string own = ::dladdr(&kStoreThreadsMax, &self) != 0 ? self.dli_fname : "";
  const std::size_t slash = own.rfind("/libvarve.so");
  const std::string beside = own.substr(0, slash) + "/" + file;
  const bool is_beside = slash != std::string::npos && ::access(beside.c_str(), F_OK) == 0;
  return ::dlopen((is_beside ? beside : file).c_str(), RTLD_NOW | RTLD_LOCAL);
}

Result<std::vector<StoreCheck>> check_on_a_new_loop(const std::string& text,
                                                    const StoreCheckOptions& options) {
  constexpr int kClients = 8;
  ASSIGN_OR_RETURN(const StoreAddress address, parse_store_address(text));
  ASSIGN_OR_RETURN(const std::unique_ptr<RealSeams> real,
                   open_seams({.disk_threads = kClients, .longest_spin = {}}));
  Seams seams = real->seams();
  std::vector<kj::Own<Stores>> connections;
  std::vector<kj::Own<AsyncStore>> opened;
  std::vector<AsyncStore*> clients;
  for (int client = 0; client < kClients; ++client) {
    seams.stores =
        connections.emplace_back(real_stores(real->mailbox(), seams.clock, options.stores));
    ASSIGN_OR_RETURN(opened.emplace_back(), real->mailbox().run_until(open_store(seams, address)));
    clients.push_back(opened.back());
  }
  return real->mailbox().run_until<std::vector<StoreCheck>>(
      check_store_contract(clients, seams.random, options));
}

}  // namespace

kj::Own<Stores> real_stores(LoopMailbox& mailbox, Clock& clock, StoreOpener own) {
  return kj::heap<RealStores>(mailbox, clock, std::move(own));
}

// A back end is a module, so that only a program that uses it needs its libraries.
Result<std::shared_ptr<Store>> open_builtin_store(const StoreAddress& address) {
  if (address.scheme != "zk" && address.scheme != "s3" && address.scheme != "hdfs") {
    return fail(ErrorCode::kInvalidArgument,
                to_string(address) + ": only a program that brings this store can open it");
  }
  TRY(parse_store_address(to_string(address)));  // a program may have filled the fields itself
  const std::string file =
      fmt::format("libvarve_store_{}-{}.so", address.scheme == "zk" ? "zk" : "http", VARVE_VERSION);
  void* module = load_module(file);
  void* entry = module == nullptr ? nullptr : ::dlsym(module, "varve_store_opener");
  if (entry == nullptr) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("this Varve has no back end for {}:// ({}); "
                            "docs/operating/stores.md says how to build it",
                            address.scheme, ::dlerror()));
  }
  Result<std::shared_ptr<Store>> store = (*static_cast<const BackEndOpener*>(entry))(address);
  if (!store) return fail(store.error().within("opening " + to_string(address)));
  return store;
}

std::vector<StoreCheck> check_store(const std::string& address, const StoreCheckOptions& options) {
  // The caller's thread may have an event loop already.
  Result<std::vector<StoreCheck>> checks = exception_as_error(without_keys(address), [&] {
    return std::async(std::launch::async, check_on_a_new_loop, address, options).get();
  });
  if (!checks) return {{"the store opens", fail(checks.error())}};
  return std::move(*checks);
}

}  // namespace varve
