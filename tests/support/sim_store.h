// A simulated store that can be as weak as the contract of varve/store.h allows.
//
// Threads: the event loop's. It outlives its clients, and the world outlives it.
// Faults:  a request goes its way also when its sender is dead. Answers wait for a suspended one.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "store/store.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

struct SimStoreFaults {
  // In so many of 1,000 cases.
  unsigned lost_request = 0;
  unsigned lost_answer = 0;
  unsigned late_request = 0;  // it arrives long after its sender got kIo
  unsigned twice = 0;         // it is answered, and arrives again much later
  unsigned slow = 0;          // a request, an answer, or a page of a listing
  unsigned vanishes = 0;      // an object shows and blocks its name, but never becomes durable
  unsigned stale_read = 0;
  unsigned torn_note = 0;
  unsigned wrong_watch = 0;
  std::chrono::nanoseconds delay_max = std::chrono::seconds(8);

  bool away = false;
  bool full = false;
  bool denied = false;  // the key has expired
  bool ignores_condition = false;
  bool two_pools = false;                 // it checks the condition some time before it writes
  std::optional<unsigned> silent_server;  // one of kServers; it answers when this is over
  std::vector<std::string> announced;     // problems

  static SimStoreFaults all() { return {10, 10, 10, 10, 3, 10, 300, 50, 200}; }
};

struct SimStoreCall {
  enum Verb : std::uint8_t { kCreate, kOverwrite, kGet, kList, kRemove };
  const Clock* sender = nullptr;
  Verb verb = kGet;
  std::string name;
  StoreRead read = StoreRead::kFresh;  // of a get
};

class SimStore {
 public:
  // The call waits for the promise. An error is the answer.
  using Hook = std::function<kj::Promise<Result<void>>(const SimStoreCall&)>;

  static constexpr unsigned kServers = 3;

  SimStore(SimWorld& world, std::string address) : world_(world), address_(std::move(address)) {}

  kj::Own<AsyncStore> connect(Clock& clock) { return kj::heap<Client>(*this, clock); }

  // The connections that exist now never carry a byte again. New ones work.
  void kill_connections() {
    for (auto& [machine, route] : routes_) route.dead_below = route.connection + 1;
  }
  unsigned server_of(const Clock& machine) { return routes_[&machine].connection % kServers; }
  // When a client gives a request up. As with real ones, that is far above the lease.
  std::chrono::nanoseconds timeout() const { return 3 * traits.lease; }

  // With their folder.
  StoreNames names(const std::string& prefix) const {
    StoreNames found;
    for (auto at = objects.lower_bound(prefix);
         at != objects.end() && at->first.starts_with(prefix); ++at)
      found.push_back(at->first);
    return found;
  }
  std::uint64_t bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [name, object] : objects) sum += object.size();
    return sum;
  }

  StoreTraits traits;
  SimStoreFaults faults;
  std::chrono::nanoseconds latency = std::chrono::milliseconds(1);  // of each way, at most
  std::map<std::string, StoreBytes> objects;                        // the durable ones
  std::uint64_t reconnects = 0;                                     // as each client tells them
  std::map<std::string, std::uint64_t> counts;                      // of the faults
  Hook before;  // a request arrives; a listing has begun
  Hook after;   // it has taken effect

 private:
  template <typename T>
  using Effect = std::function<kj::Promise<Result<T>>()>;

  class Client final : public AsyncStore {
   public:
    Client(SimStore& store, Clock& clock) : store_(store), clock_(clock) {}

    const std::string& address() const override { return store_.address_; }
    StoreTraits traits() const override { return store_.traits; }
    std::uint64_t reconnects() const override {
      return store_.reconnects + store_.routes_[&clock_].connection;
    }
    void reroute() override { ++store_.routes_[&clock_].connection; }
    std::vector<std::string> problems() const override { return store_.faults.announced; }
    kj::Promise<Result<void>> create(std::string name, Bytes bytes) override {
      return call<void>(SimStoreCall::kCreate, name, &SimStore::create, copy(bytes));
    }
    kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) override {
      return call<void>(SimStoreCall::kOverwrite, name, &SimStore::overwrite, copy(bytes));
    }
    kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) override {
      return call<StoreBytes>(SimStoreCall::kGet, name, &SimStore::get, read);
    }
    kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) override {
      return call<StoreNames>(SimStoreCall::kList, folder, &SimStore::list, after,
                              store_.names(folder + "/"));
    }
    kj::Promise<Result<void>> remove(std::string name) override {
      return call<void>(SimStoreCall::kRemove, name, &SimStore::remove);
    }
    kj::Promise<void> changed(std::string name) override {
      const StoreTraits& traits = store_.traits;
      return clock_.after(std::max(traits.poll_interval, traits.watched_poll_interval))
          .exclusiveJoin(store_.watch(clock_, name));
    }

   private:
    static StoreBytes copy(Bytes bytes) { return {bytes.data(), bytes.data() + bytes.size()}; }

    template <typename T, typename Work, typename... Arguments>
    kj::Promise<Result<T>> call(SimStoreCall::Verb verb, const std::string& name, Work work,
                                Arguments... arguments) {
      const auto check = verb == SimStoreCall::kList ? check_folder_name : check_object_name;
      if (const Result<void> fit = check(name); !fit) return Result<T>(fail(fit.error()));
      SimStoreCall told{&clock_, verb, name};
      if constexpr ((std::is_same_v<Arguments, StoreRead> || ...)) told.read = (arguments, ...);
      return store_.send<T>(clock_, std::move(told),
                            std::bind_front(work, &store_, name, std::move(arguments)...));
    }

    SimStore& store_;
    Clock& clock_;
  };

  // Each new connection of a machine goes to the next server.
  struct Route {
    std::uint64_t connection = 0;
    std::uint64_t dead_below = 0;
  };

  struct Change {
    std::chrono::nanoseconds at{0};
    std::optional<StoreBytes> before;
  };

  bool happens(unsigned rate, const char* what) {
    if (rate == 0 || world_.random().below(1000) >= rate) return false;
    ++counts[what];
    return true;
  }
  std::chrono::nanoseconds up_to(std::chrono::nanoseconds most) {
    return std::chrono::nanoseconds(world_.random().below(most.count() + 1));
  }
  std::chrono::nanoseconds long_delay() {
    return up_to(faults.delay_max / (1 << world_.random().below(6)));
  }
  std::chrono::nanoseconds way() {
    return happens(faults.slow, "slow") ? long_delay() : (latency + up_to(latency)) / 2;
  }
  std::unexpected<Error> refusal(ErrorCode code, const std::string& name) const {
    return fail(code, address_ + "/" + name + ": " + std::string(to_string(code)));
  }

  template <typename T>
  Task<Result<T>> send(Clock& clock, SimStoreCall call, Effect<T> effect) {
    Result<T> answer = co_await tasks_.see_through<Result<T>>(serve(call, std::move(effect)));
    co_await clock.after(way());
    co_return std::move(answer);
  }

  bool is_mute(const Clock* sender, std::uint64_t connection) {
    return connection < routes_[sender].dead_below || faults.silent_server == connection % kServers;
  }
  // False: the client has given the connection up.
  Task<bool> wait_until_it_speaks(const Clock* sender, std::uint64_t connection) {
    ++counts["requests that met silence"];
    for (const auto end = world_.clock().now() + timeout(); world_.clock().now() < end;) {
      co_await world_.clock().after(traits.lease / 8);
      if (!is_mute(sender, connection)) co_return true;
    }
    if (routes_[sender].connection == connection) ++routes_[sender].connection;
    co_return false;
  }

  template <typename T>
  Task<Result<T>> serve(SimStoreCall call, Effect<T> effect) {
    const std::uint64_t connection = routes_[call.sender].connection;
    co_await world_.clock().after(way());
    if (is_mute(call.sender, connection)) {
      const bool speaks = co_await wait_until_it_speaks(call.sender, connection);
      if (!speaks) co_return refusal(ErrorCode::kIo, call.name);
    }
    world_.trace().add(call.name, call.verb);
    if (before) CO_TRY(co_await before(call));
    if (faults.denied) co_return refusal(ErrorCode::kPermission, call.name);
    if (faults.away || happens(faults.lost_request, "lost requests"))
      co_return refusal(ErrorCode::kIo, call.name);
    if (happens(faults.late_request, "late requests")) {
      tasks_.add(arrive_late(effect));
      co_return refusal(ErrorCode::kIo, call.name);
    }
    Result<T> answer = co_await effect();
    if (answer && happens(faults.twice, "requests that came twice"))
      tasks_.add(arrive_late(effect));
    if (after) CO_TRY(co_await after(call));
    if (happens(faults.lost_answer, "lost answers")) co_return refusal(ErrorCode::kIo, call.name);
    co_return std::move(answer);
  }

  template <typename T>
  Task<void> arrive_late(Effect<T> effect) {
    co_await world_.clock().after(long_delay());
    co_await effect().ignoreResult();
  }

  void note_change(const std::string& name) {
    if (faults.stale_read == 0) return;
    const auto old = objects.find(name);
    changes_[name] = {world_.clock().now(),
                      old == objects.end() ? std::nullopt : std::optional(old->second)};
  }

  // A file system has no object with the name of a folder.
  bool meets_a_folder(const std::string& name) const {
    const std::size_t slash = name.find('/');
    if (slash != std::string::npos) return objects.contains(name.substr(0, slash));
    const auto inside = objects.lower_bound(name + "/");
    return inside != objects.end() && inside->first.starts_with(name + "/");
  }

  Task<Result<void>> create(std::string name, StoreBytes bytes) {
    if (meets_a_folder(name)) co_return refusal(ErrorCode::kInvalidArgument, name);
    if (bytes.size() > traits.object_bytes_max) co_return refusal(ErrorCode::kTooLarge, name);
    if (faults.full) co_return refusal(ErrorCode::kNoSpace, name);
    if (!faults.ignores_condition && (objects.contains(name) || unsure_.contains(name)))
      co_return refusal(ErrorCode::kExists, name);
    if (faults.two_pools) co_await world_.clock().after(latency);
    if (happens(faults.vanishes, "objects that vanished")) {
      unsure_[name] = std::move(bytes);
      co_await world_.clock().after(long_delay() / 4);
      unsure_.erase(name);
      co_return refusal(ErrorCode::kIo, name);
    }
    note_change(name);
    objects[name] = std::move(bytes);
    created_.raise();
    co_return ok();
  }

  Result<void> overwrite(const std::string& name, StoreBytes bytes) {
    if (meets_a_folder(name)) return refusal(ErrorCode::kInvalidArgument, name);
    if (bytes.size() > traits.object_bytes_max) return refusal(ErrorCode::kTooLarge, name);
    if (faults.full) return refusal(ErrorCode::kNoSpace, name);
    if (happens(faults.torn_note, "torn notes")) bytes.resize(bytes.size() / 2);
    note_change(name);
    objects[name] = std::move(bytes);
    created_.raise();
    return ok();
  }

  Result<StoreBytes> get(const std::string& name, StoreRead read) {
    if (read == StoreRead::kAny && unsure_.contains(name)) return unsure_.at(name);
    const auto change = changes_.find(name);
    if (read != StoreRead::kFresh && change != changes_.end() &&
        world_.clock().now() - change->second.at < faults.delay_max &&
        happens(faults.stale_read, "stale reads")) {
      if (const std::optional<StoreBytes>& old = change->second.before) return *old;
      return refusal(ErrorCode::kNotFound, name);
    }
    if (!objects.contains(name)) return refusal(ErrorCode::kNotFound, name);
    return objects.at(name);
  }

  // It misses all that has changed since it was sent, and shows what is not durable.
  Task<Result<StoreNames>> list(std::string folder, std::string above, StoreNames at_first) {
    for (std::size_t page = 0; page < at_first.size() / 3 && page < 3; ++page)
      if (happens(faults.slow, "slow pages")) co_await world_.clock().after(long_delay());
    std::set<std::string> found;
    for (const std::string& name : at_first)
      if (objects.contains(name)) found.insert(name.substr(folder.size() + 1));
    for (const auto& [name, object] : unsure_)
      if (name.starts_with(folder + "/")) found.insert(name.substr(folder.size() + 1));
    co_return StoreNames(found.upper_bound(above), found.end());
  }

  Result<void> remove(const std::string& name) {
    note_change(name);
    objects.erase(name);
    return ok();
  }

  Task<void> watch(Clock& clock, std::string name) {
    if (happens(faults.wrong_watch, "wrong watches")) {
      co_await clock.after(up_to(2 * traits.poll_interval));
      co_return;
    }
    while (!objects.contains(name)) co_await created_.wait();
    co_await clock.after(way());
  }

  SimWorld& world_;
  const std::string address_;
  std::map<std::string, StoreBytes> unsure_;
  std::map<std::string, Change> changes_;  // the last one of each name
  std::map<const Clock*, Route> routes_;   // by machine
  Signal created_;
  Tasks tasks_;  // destroyed first
};

// The stores of a world, by their addresses. Each one exists from its first use.
class SimStores {
 public:
  explicit SimStores(SimWorld& world) : world_(world) { world.use_stores(door_for(world.clock())); }

  // From now on the machine hears no answers while it is suspended.
  void attach(SimMachine& machine) { machine.use_stores(door_for(machine.clock())); }
  SimStore& at(const std::string& address) {
    return stores_.try_emplace(address, world_, address).first->second;
  }

 private:
  class Door final : public Stores {
   public:
    Door(SimStores& stores, Clock& clock) : stores_(stores), clock_(clock) {}
    kj::Promise<Result<kj::Own<AsyncStore>>> open(StoreAddress address) override {
      return Result<kj::Own<AsyncStore>>(stores_.at(to_string(address)).connect(clock_));
    }

   private:
    SimStores& stores_;
    Clock& clock_;
  };

  Door& door_for(Clock& clock) {
    return *doors_.emplace_back(std::make_unique<Door>(*this, clock));
  }

  SimWorld& world_;
  std::map<std::string, SimStore> stores_;
  std::vector<std::unique_ptr<Door>> doors_;
};

}  // namespace varve
