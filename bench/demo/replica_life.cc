#include "bench/demo/replica_life.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <sstream>
#include <thread>

#include "base/check.h"
#include "base/result.h"
#include "bench/cluster/replica_board.h"
#include "bench/cluster/replica_reporter.h"
#include "bench/cluster/replica_service.h"
#include "bench/demo/sequence.h"
#include "bench/demo/state_hash.h"
#include "bench/demo/submission_window.h"
#include "store/store_address.h"
#include "varve/embedded_node.h"
#include "varve/log_sink.h"
#include "varve/rm_store.h"

namespace varve {
namespace {

// The work of the active replica: it continues the demo's sequence where its state ends.
//
// Each transaction also counts itself in the state (rm::IncrementEpoch). So the state says how many
// transactions it has, and each reply says which one it answers.
//
// Threads: one at a time.
class ReignWork {
 public:
  // The board outlives it. `replica`: its place there. `window`: transactions under way.
  // `rate`: transactions per second.
  ReignWork(ReplicaBoard& board, std::size_t replica, Sequence sequence, std::uint64_t window,
            std::uint64_t rate, LogSink log)
      : board_(board),
        replica_(replica),
        sequence_(std::move(sequence)),
        window_(window),
        rate_(rate),
        log_(std::move(log)) {}

  // Returns when this replica takes nothing more, or all work is over.
  void run(RmStore& store, const Reign& held);

 private:
  void submit(RmStore& store, ReignRecord& reign);

  ReplicaBoard& board_;
  const std::size_t replica_;
  Sequence sequence_;
  SubmissionWindow window_;
  const std::uint64_t rate_;
  const LogSink log_;
  std::atomic<bool> refused_{false};
  std::jthread hold_watch_;  // of the last reign, also after its end
};

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kBetweenHoldLooks{2};
// The work sleeps no shorter, and goes faster for as long afterwards.
constexpr std::chrono::nanoseconds kShortestSleep = std::chrono::milliseconds(1);

class Pace {
 public:
  explicit Pace(std::uint64_t rate) : between_(std::nano::den / rate) {}

  void wait() {
    const auto now = steady_clock::now();
    next_ = std::max(next_ + between_, now - kShortestSleep);
    if (next_ > now + kShortestSleep) std::this_thread::sleep_until(next_);
  }

 private:
  const std::chrono::nanoseconds between_;
  steady_clock::time_point next_ = steady_clock::now();
};

// The process may stand still at any point, so the clock is read on both sides of the question.
void note_holds(const std::stop_token& stop, const Reign& reign, ReignRecord& record) {
  const auto now_ns = [] { return steady_clock::now().time_since_epoch().count(); };
  record.epoch = reign.epoch().value;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(kBetweenHoldLooks)) {
    const std::int64_t before = now_ns();
    if (!reign.holds()) continue;
    record.held_last_ns = before;
    if (record.held_first_ns == 0) record.held_first_ns = now_ns();
  }
}

void ReignWork::run(RmStore& store, const Reign& held) {
  const Result<rm::Snapshot> state = store.load_state();
  CHECK(state.has_value(), state.error().text());
  const std::uint64_t position = state->epoch.value_or(0);
  ReignRecord& reign = board_.begin_reign(replica_, position);
  hold_watch_ = std::jthread(note_holds, held, std::ref(reign));
  // Beside the first transactions, which do not wait for the judge.
  const std::jthread noting([&] { reign.start.note(hash_of(*state)); });
  sequence_.skip_to(position);
  refused_ = false;
  Pace pace(rate_);
  while (!refused_ && !board_.is_over) {
    pace.wait();
    window_.enter();
    submit(store, reign);
  }
  window_.wait_until_empty();
  reign.is_over = true;
}

void ReignWork::submit(RmStore& store, ReignRecord& reign) {
  auto transaction = sequence_.next();
  CHECK(transaction.has_value(), sequence_.position());
  transaction->push_back(rm::IncrementEpoch{});
  reign.counters.submitted = sequence_.position();
  store.submit(std::move(*transaction), [this, &reign](const Result<Committed>& done) {
    if (done) {
      reign.acknowledge(done->reply.code + 1);
    } else if (!refused_.exchange(true)) {
      log_(LogLevel::kInfo, "the work ends: " + done.error().text());
    }
    window_.leave();
  });
}

constexpr std::chrono::milliseconds kStatePatience = std::chrono::seconds(30);

class ReplicaLife {
 public:
  ReplicaLife(const DemoReplicaOptions& options, ReplicaBoard& board, Sequence sequence,
              const LogSink& log)
      : options_(options),
        log_(log),
        board_(board),
        work_(board, options.number, std::move(sequence), options.window, options.rate, log) {}

  Result<unsigned> start_node();
  Result<void> obey(const std::string& command);

 private:
  Result<void> follow();
  Result<void> note(TxId txid);

  const DemoReplicaOptions options_;
  const LogSink log_;
  ReplicaBoard& board_;
  ReignWork work_;
  std::promise<RmStore*> started_;
  std::unique_ptr<EmbeddedNode> node_;
  std::unique_ptr<RmStore> store_;
  std::optional<ReplicaReporter> reporter_;  // destroyed first
};

Result<unsigned> ReplicaLife::start_node() {
  if (has_store_scheme(options_.journal)) return 0;  // a store needs no nodes
  EmbeddedNodeOptions node;
  node.name = options_.name;
  node.directory = options_.directory + "/node";
  node.listen = "127.0.0.1:0";
  node.segment_bytes_max = DemoDisk(options_.transactions).segment_bytes;
  node.disk_reserve_bytes = DemoDisk::kReserveBytes;
  node.prepared_segments = DemoDisk::kPreparedSegments;
  node.log = log_;
  ASSIGN_OR_RETURN(node_, EmbeddedNode::start(std::move(node)));
  return node_->port();
}

Result<void> ReplicaLife::follow() {
  Options engine;
  engine.journal = options_.journal;
  engine.create_if_missing = true;
  engine.image_directory = options_.directory + "/images";
  engine.writer_name = options_.name;
  const DemoDisk disk(options_.transactions);
  engine.segment_bytes_max = disk.segment_bytes;
  engine.checkpoint_transactions = disk.checkpoint_transactions;
  engine.extra_transactions_kept = 0;
  engine.arbiter = options_.arbiter;
  engine.log = log_;
  ReplicaOptions roles;
  roles.name = options_.name;
  roles.active = [this, store = started_.get_future().share()](const Reign& reign) {
    work_.run(*store.get(), reign);
  };
  RmOptions rm_options;
  // The sequence itself removes old applications. So the judge knows when they are removed.
  rm_options.completed_applications_max = SIZE_MAX;
  ASSIGN_OR_RETURN(store_, RmStore::start(std::move(engine), std::move(roles), rm_options));
  started_.set_value(store_.get());
  reporter_.emplace(store_->engine(), board_.replicas[options_.number]);
  return ok();
}

Result<void> ReplicaLife::note(TxId txid) {
  ASSIGN_OR_RETURN([[maybe_unused]] const View view,
                   store_->replica().view(AtLeast{txid, kStatePatience}));
  ASSIGN_OR_RETURN(const rm::Snapshot state, store_->load_state());
  reporter_->report();
  NotedState& last = board_.replicas[options_.number].last;
  last.position = state.epoch.value_or(0);
  last.note(hash_of(state));
  return ok();
}

Result<void> ReplicaLife::obey(const std::string& command) {
  std::istringstream words(command);
  std::string what;
  std::string argument;
  words >> what >> argument;
  if (what == "follow") return follow();
  if (what == "transfer") return store_->replica().transfer_to(argument);
  if (what == "note") return note(TxId{std::stoull(argument)});
  if (what == "close") return store_->close();
  if (what == "checkpoint") {
    ASSIGN_OR_RETURN([[maybe_unused]] const TxId image, store_->engine().checkpoint());
    reporter_->report();
    return ok();
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command", command));
}

}  // namespace

Result<void> run_replica_life(const DemoReplicaOptions& options) {
  ASSIGN_OR_RETURN(SharedMemory<ReplicaBoard> board,
                   SharedMemory<ReplicaBoard>::open(options.board));
  ASSIGN_OR_RETURN(Sequence sequence, Sequence::open(options.trace, UINT64_MAX, options.seed));
  ReplicaLife life(options, *board, std::move(sequence), log_to(options.directory + ".log"));
  ASSIGN_OR_RETURN(const unsigned port, life.start_node());
  serve_commands(port, [&life](const std::string& command) { return life.obey(command); });
  return ok();
}

}  // namespace varve
