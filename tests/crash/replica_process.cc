#include "tests/crash/replica_process.h"

#include <fmt/format.h>

#include "base/result.h"
#include "journal/local/local_journal.h"
#include "library/replica/options.h"
#include "tests/library/lone_leader.h"

namespace varve {

ReplicaProcess::ReplicaProcess(SimWorld& world, const Options& options, SubmissionRecord& record)
    : world_(world),
      options_(options),
      record_(record),
      queue_(queue_options(options), [this] { tasks_.add(kj::evalLater([this] { pump(); })); }) {}

ReplicaProcess::~ReplicaProcess() noexcept(false) {
  record_.drop_open();
}

void ReplicaProcess::pump() {
  if (replica_.get() != nullptr) replica_->pump();
}

Task<Result<void>> ReplicaProcess::start() {
  LocalLogOptions log = log_options(options_);
  log.prepared_segments = options_.prepared_segments;
  log.step_bytes = 32u << 10;  // several steps for these small segments
  auto journal = co_await LocalJournal::open(world_.seams(), kJournal, log, roll_policy(options_));
  if (!journal) co_return fail(journal.error());
  auto directory = co_await world_.seams().disk.create_directory(kImages);
  if (!directory) co_return fail(directory.error());
  auto images =
      co_await ImageDirectory::open(world_.seams(), kj::mv(*directory), (*journal)->namespace_id());
  if (!images) co_return fail(images.error());
  LeaderConfig config;
  config.writer_name = "rm1";
  config.host = "simulated";
  config.checkpoint = checkpoint_policy(options_);
  config.image_chunk_bytes = options_.image_chunk_bytes;
  auto host = kj::heap<HostImages>(world_.seams(), kj::mv(*images), **journal);
  auto replica = co_await open_lone_leader(world_.seams(), kj::mv(*journal), kj::mv(host),
                                           std::move(config), state_, queue_);
  if (!replica) co_return fail(replica.error());
  replica_ = kj::mv(*replica);
  co_return ok();
}

Task<Result<void>> ReplicaProcess::stop() {
  queue_.close(Error(ErrorCode::kClosed, "not submitted: the process is stopping"));
  auto closed = co_await close_lone_leader(*replica_, state_);
  co_return kj::mv(closed);
}

void ReplicaProcess::submit(const std::string& transaction) {
  submit(transaction, true);
}

void ReplicaProcess::submit(const std::string& transaction, bool again) {
  const std::size_t index = record_.submit(as_bytes(transaction), telling_refused_);
  Engine::Completion done = [this, index, again](const Result<Committed>& result) {
    Result<TxId> txid = result ? Result<TxId>(result->txid) : Result<TxId>(fail(result.error()));
    if (result) world_.trace().add("acknowledged", index, txid->value);
    if (std::string wrong = record_.complete(index, txid); broken_promise_.empty())
      broken_promise_ = wrong;
    telling_refused_ = !result;
    if (again && !result && result.error().code() == ErrorCode::kNoSpace && index % 3 == 0)
      submit(fmt::format("instead of {}", index), false);
    telling_refused_ = false;
    record_.told(index);
  };
  queue_.submit(as_bytes(transaction), done, SubmitQueue::Full::kPass);
}

void ReplicaProcess::begin_checkpoint() {
  tasks_.add(replica_->checkpoint().ignoreResult());
}

}  // namespace varve
