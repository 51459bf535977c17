#include "bench/load/store_bench.h"

#include <fmt/format.h>

#include <atomic>
#include <cstring>
#include <deque>

#include "base/bytes.h"
#include "base/loop/loop_thread.h"
#include "base/result.h"
#include "bench/cluster/store_server.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/closed_loop.h"
#include "bench/load/peak_memory.h"
#include "journal/stored/stored_images.h"
#include "store/store_address.h"
#include "varve/replica.h"

namespace varve {
namespace {

using StoreClock = std::chrono::steady_clock;
using TimedCall = std::function<Result<void>()>;

constexpr std::uint64_t kStoreMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kBareBytesUnderWay = 8 * kStoreMiB;  // as for Varve's parts
constexpr int kStoreTurns = 8;
constexpr int kStoreRounds = 3;

// A state that takes no memory, and has an image of any size.
class WeightlessMachine final : public StateMachine {
 public:
  std::atomic<std::uint64_t> image_bytes{0};
  std::atomic<StoreClock::time_point> applied_at;

  SchemaInfo schema() const override { return {.name = "bench"}; }
  Reply apply(TxId, Bytes) override {
    applied_at = StoreClock::now();
    return {};
  }
  std::shared_ptr<const StateView> freeze() override { return std::make_shared<Nothing>(); }
  void save(std::shared_ptr<const StateView>, ImageSink& sink) const override {
    const auto produce = [left = image_bytes / kPageBytes](RecordBuffer& out) mutable {
      if (left == 0) return false;
      for (; left > 0 && !out.full(); --left)
        std::memset(out.add(kPageBytes).data(), 'x', kPageBytes);
      return true;
    };
    sink.add_section({.id = 1, .name = "filling"}, {produce});
  }
  Result<void> load(ImageSource& source) override {
    source.consume(1, [](std::uint32_t, const RecordView&) { return Result<void>(); });
    return {};
  }
  Result<void> finish_load() override { return {}; }
  void reset() override {}

 private:
  struct Nothing final : StateView {};
};

struct CallTimes {
  // Calls at least once.
  Result<void> add(const TimedCall& call, double for_seconds = 0) {
    const double until = seconds + for_seconds;
    do {
      const StoreClock::time_point began = StoreClock::now();
      TRY(call());
      const StoreClock::duration took = StoreClock::now() - began;
      each.add(took);
      seconds += std::chrono::duration<double>(took).count();
    } while (seconds < until);
    return ok();
  }
  double median_us() const { return each.quantile_us(0.5); }
  double mean_us() const { return seconds * 1e6 / static_cast<double>(each.count()); }

  LatencyHistogram each;
  double seconds = 0;
};

// Sends and fetches the bytes of an image, as bare objects and as Varve does. No local disk is
// used.
class ImageTravel {
 public:
  ImageTravel(Seams seams, kj::Own<AsyncStore> store, std::uint64_t bytes)
      : objects_(seams, kj::mv(store), std::chrono::seconds(30)),
        piece_(objects_.store().traits().object_bytes_max, std::byte{'x'}),
        count_(bytes / piece_.size()) {}

  Task<Result<void>> bare_up() {
    return each_object([this](const auto& name) { return objects_.store().create(name, piece_); });
  }
  Task<Result<void>> bare_down() {
    return each_object([this](const auto& name) { return get(name); });
  }
  Task<Result<void>> up() {
    txid_ = txid_.next();
    return images_.put({{txid_, Epoch{1}, {}}, count_ * piece_.size()}, Digest(),
                       [this, given = std::uint64_t{0}]() mutable -> Result<ImagePiece> {
                         return given++ < count_ ? ImagePiece{piece_, nullptr} : ImagePiece();
                       });
  }
  Task<Result<void>> down() {
    CO_ASSIGN_OR_RETURN(const ImagePieces pieces, co_await images_.pieces(txid_));
    while (true) {
      CO_ASSIGN_OR_RETURN(const ImagePiece piece, co_await pieces());
      if (piece.bytes.empty()) co_return ok();
    }
  }
  Task<Result<void>> tidy() {
    const ObjectCall remove = [this](const auto& name) { return objects_.store().remove(name); };
    CO_TRY(co_await each_object(remove));
    co_return co_await images_.retain(1);
  }

 private:
  using ObjectCall = std::function<kj::Promise<Result<void>>(const std::string&)>;

  Task<Result<void>> get(std::string name) {
    CO_TRY(co_await objects_.store().get(name, StoreRead::kAny));
    co_return ok();
  }
  Task<Result<void>> each_object(ObjectCall call) {
    std::deque<kj::Promise<Result<void>>> under_way;
    for (std::uint64_t begun = 0; begun < count_ || !under_way.empty(); under_way.pop_front()) {
      while (begun < count_ && under_way.size() * piece_.size() < kBareBytesUnderWay)
        under_way.push_back(call(fmt::format("bare/{}", begun++)));
      kj::Promise<Result<void>> oldest = kj::mv(under_way.front());
      CO_TRY(co_await kj::mv(oldest));
    }
    co_return ok();
  }

  StoredObjects objects_;
  StoredImages images_{objects_};
  const StoreBytes piece_;
  const std::uint64_t count_;
  TxId txid_;
};

class StoreRun {
 public:
  StoreRun(const StoreBench& bench, std::string directory, StoreServer& server)
      : bench_(bench),
        directory_(std::move(directory)),
        server_(server),
        transaction_(bench.payload_bytes, std::byte{'x'}) {}

  Result<void> run() {
    ASSIGN_OR_RETURN(const StoreAddress address, parse_store_address(server_.address("bare")));
    ASSIGN_OR_RETURN(bare_, open_builtin_store(address));
    const bool is_small = bare_->traits().budget_bytes > 0;
    TRY(one_replica((is_small ? 16 : 96) * kStoreMiB));
    TRY(two_replicas());
    TRY(images(address, (is_small ? 8 : 32) * kStoreMiB));
    report_.print(bench_.json);
    return ok();
  }

 private:
  Result<std::unique_ptr<Replica>> start(const std::string& journal, const std::string& name,
                                         StateMachine& machine) const {
    Options options = bench_options(directory_);
    options.journal = server_.address(journal);
    options.image_directory = fmt::format("{}/{}-{}", directory_, journal, name);
    return Replica::start(options, {.name = name, .elector = ReplicaOptions::Elector::kCaller},
                          machine);
  }
  TimedCall bare_write(std::uint64_t bytes) {
    return [this, object = StoreBytes(std::min(bytes, bare_->traits().object_bytes_max))] {
      return bare_->create(fmt::format("writes/{}", ++bare_writes_), object);
    };
  }
  TimedCall commit(Engine& engine) const {
    return [this, &engine]() -> Result<void> {
      TRY(engine.submit(transaction_).get());
      return ok();
    };
  }

  // The process has one replica at a time, so its peak is that of a replica.
  Result<void> one_replica(std::uint64_t image_bytes) {
    const std::uint64_t before = anonymous_bytes();
    Peak peak;
    WeightlessMachine machine;
    ASSIGN_OR_RETURN(std::unique_ptr<Replica> replica, start("one", "a", machine));
    TRY(replica->lead());
    TRY(one_in_flight(*replica));
    TRY(many_in_flight(*replica));
    TRY(replica->checkpoint());  // one may be under way
    TRY(commit(*replica)());
    machine.image_bytes = image_bytes;
    TRY(replica->checkpoint());
    TRY(replica->close());
    replica.reset();
    ASSIGN_OR_RETURN(replica, start("one", "new", machine));
    report_.add("memory_bytes", static_cast<double>(peak.stop() - before));
    report_.add("memory_image_bytes", static_cast<double>(image_bytes));
    return replica->close();
  }

  Result<void> one_in_flight(Engine& engine) {
    TRY(CallTimes().add(commit(engine), bench_.seconds / 3));  // warms the server up
    frame_bytes_ = engine.status().frame_bytes / engine.status().frames;
    CallTimes bare;
    CallTimes ours;
    for (int turn = 0; turn < kStoreTurns; ++turn) {
      TRY(bare.add(bare_write(frame_bytes_), bench_.seconds / kStoreTurns / 2));
      TRY(ours.add(commit(engine), bench_.seconds / kStoreTurns / 2));
    }
    report_.add("w_us", bare.median_us());
    report_.add("w_mean_us", bare.mean_us());
    report_.add("commit_us", ours.median_us());
    report_.add("commit_mean_us", ours.mean_us());
    return ok();
  }

  Result<void> many_in_flight(Engine& engine) {
    constexpr std::uint64_t kInFlight = 1000;
    CallTimes bare;
    double operations = 0;
    double seconds = 0;
    for (int round = 0; round < kStoreRounds; ++round) {
      for (int write = 0; write < 10; ++write)
        TRY(bare.add(bare_write(kInFlight * bench_.payload_bytes)));
      ClosedLoop load(engine, kInFlight, [this](std::uint64_t) { return Bytes(transaction_); });
      load.start();
      const LoadFigures figures = measure(engine, load, 0.2, bench_.seconds / kStoreRounds);
      TRY(load.finish());
      operations += figures.operations;
      seconds += figures.seconds;
      sleep_for(0.5);  // packing and trimming must not slow the bare writes down
    }
    report_.add("batch_w_us", bare.median_us());
    report_.add("ops_per_s", operations / seconds);
    return ok();
  }

  Result<void> two_replicas() {
    WeightlessMachine first_state;
    WeightlessMachine second_state;
    ASSIGN_OR_RETURN(const auto first, start("two", "a", first_state));
    ASSIGN_OR_RETURN(const auto second, start("two", "b", second_state));
    TRY(first->lead());
    CallTimes bare;
    LatencyHistogram lags;
    const TimedCall commit_and_wait = [&]() -> Result<void> {
      TRY(bare.add(bare_write(frame_bytes_)));
      ASSIGN_OR_RETURN(const Committed done, first->submit(transaction_).get());
      TRY(second->view(AtLeast{done.txid, std::chrono::seconds(30)}));
      lags.add(second_state.applied_at.load() - first_state.applied_at.load());
      return ok();
    };
    TRY(CallTimes().add(commit_and_wait, std::max(1.0, bench_.seconds / 2)));
    report_.add("standby_w_us", bare.median_us());
    report_.add("standby_us", lags.quantile_us(0.5));

    CallTimes transfers;
    for (int round = 0; round < kStoreRounds; ++round) {
      sleep_for(0.5);
      TRY(transfers.add(
          [&] { return round % 2 == 0 ? first->transfer_to("b") : second->transfer_to("a"); }));
    }
    report_.add("transfer_us", transfers.median_us());
    return ok();
  }

  Result<void> images(const StoreAddress& address, std::uint64_t bytes) {
    ASSIGN_OR_RETURN(const auto loop, LoopThread::start({.name = "varve-bench"}));
    return loop->ask<void>([&] { return time_images(loop->seams(), address, bytes); });
  }

  Task<Result<void>> time_images(Seams seams, StoreAddress address, std::uint64_t bytes) {
    struct Way {
      const char* key;
      Task<Result<void>> (ImageTravel::*go)();
      LatencyHistogram times;
    };
    std::vector<Way> ways{{"bare_up_us", &ImageTravel::bare_up},
                          {"image_up_us", &ImageTravel::up},
                          {"bare_down_us", &ImageTravel::bare_down},
                          {"image_down_us", &ImageTravel::down}};
    CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_plain_store(seams, address));
    ImageTravel travel(seams, kj::mv(store), bytes);
    for (int round = 0; round < kStoreRounds; ++round) {
      for (Way& way : ways) {
        const std::chrono::nanoseconds began = seams.clock.now();
        CO_TRY(co_await std::invoke(way.go, travel));
        way.times.add(seams.clock.now() - began);
      }
      CO_TRY(co_await travel.tidy());
    }
    report_.add("image_bytes", static_cast<double>(bytes));
    for (const Way& way : ways) report_.add(way.key, way.times.quantile_us(0.5));
    co_return ok();
  }

  const StoreBench& bench_;
  const std::string directory_;
  StoreServer& server_;
  const StoreBytes transaction_;
  std::shared_ptr<Store> bare_;
  std::uint64_t bare_writes_ = 0;
  std::uint64_t frame_bytes_ = 0;  // of a commit with one transaction
  BenchReport report_;
};

}  // namespace

Result<void> run_store_bench(const StoreBench& bench) {
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  ASSIGN_OR_RETURN(const auto server, StoreServer::start(bench.scheme, directory + "/server"));
  return StoreRun(bench, directory, *server).run();
}

}  // namespace varve
