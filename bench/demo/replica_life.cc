#include "bench/demo/replica_life.h"

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <optional>
#include <sstream>

#include "base/result.h"
#include "bench/cluster/replica_board.h"
#include "bench/cluster/replica_reporter.h"
#include "bench/cluster/replica_service.h"
#include "bench/demo/reign_work.h"
#include "bench/demo/state_hash.h"
#include "store/store_address.h"
#include "varve/embedded_node.h"
#include "varve/rm_store.h"

namespace varve {
namespace {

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
