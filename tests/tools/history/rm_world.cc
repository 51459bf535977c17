#include "tests/tools/history/rm_world.h"

#include <stdexcept>

#include "base/result.h"
#include "base/tasks.h"
#include "editlog/format/log_level.h"
#include "journal/local/local_journal.h"
#include "library/replica/options.h"
#include "library/rm/encoder.h"
#include "library/roles/leader.h"
#include "tests/library/lone_leader.h"
#include "tools/history/explain.h"
#include "tools/history/replay.h"
#include "tools/history/rm_records.h"

namespace varve::testing {

namespace {

constexpr char kPoison[] = "apply() throws here";

struct ThrowingRmState final : RmState {
  Reply apply(TxId txid, Bytes transaction) override {
    if (as_text(transaction).find(kPoison) != std::string::npos) throw std::runtime_error(kPoison);
    return RmState::apply(txid, transaction);
  }
};

// The state machine of the commands.
struct UpgradedRmState final : RmState {
  Versions versions() const override { return {1, 2}; }
  void upgrade(std::uint32_t /*to*/) override {
    const rm::Transaction renaming = {rm::StoreApplication{application_of(1, "migrated")}};
    apply(TxId{}, EncodedTransaction(renaming).bytes());
  }
};

}  // namespace

struct RmWorld::Writer {
  explicit Writer(const Options& options)
      : queue(queue_options(options),
              [this] { wakes.add(kj::evalLater([this] { leader->pump(); })); }) {}
  ~Writer() noexcept {}

  ThrowingRmState machine;
  LiveState state{machine};
  SubmitQueue queue;
  Tasks wakes;
  kj::Own<Leader> leader;
};

RmWorld::RmWorld(SimWorld& world, bool purges) : world_(world), purges_(purges) {}
RmWorld::~RmWorld() noexcept = default;

Result<void> RmWorld::start(std::string name, TxId skip) {
  writer_.reset();
  const Options options{.segment_bytes_max = 128u << 10,
                        .segment_transactions_max = 16,
                        .disk_reserve_bytes = 16u << 10,
                        .checkpoint_interval = {},
                        .extra_transactions_kept = purges_ ? 0u : 1'000'000u};
  const Seams seams = world_.seams();
  TRY(world_.wait(seams.disk.create_directory("/data")));
  ASSIGN_OR_RETURN(auto journal,
                   world_.wait(LocalJournal::open(seams, "/data/journal", log_options(options),
                                                  roll_policy(options))));
  ASSIGN_OR_RETURN(auto directory, world_.wait(seams.disk.create_directory("/data/images")));
  ASSIGN_OR_RETURN(auto images, world_.wait(ImageDirectory::open(seams, kj::mv(directory),
                                                                 journal->namespace_id())));
  auto host = kj::heap<HostImages>(seams, kj::mv(images), *journal);
  const LeaderConfig config{
      .writer_name = name, .host = name, .checkpoint = checkpoint_policy(options), .skip = skip};
  writer_ = std::make_unique<Writer>(options);
  ASSIGN_OR_RETURN(writer_->leader,
                   world_.wait(open_lone_leader(seams, kj::mv(journal), kj::mv(host), config,
                                                writer_->state, writer_->queue)));
  return ok();
}

void RmWorld::stop() {
  writer_->queue.close(Error(ErrorCode::kClosed, "closing"));
  CHECK(world_.wait(close_lone_leader(*writer_->leader, writer_->state)).has_value());
  writer_.reset();
}

std::vector<TxId> RmWorld::write_all(const std::vector<rm::Transaction>& transactions,
                                     const SubmissionId* id) {
  std::vector<TxId> txids;
  for (const rm::Transaction& transaction : transactions) {
    Engine::Completion note = [&txids](const Result<Committed>& done) {
      if (!done && done.error().code() == ErrorCode::kOutOfOrder) return txids.push_back(TxId());
      CHECK(done || done.error().ticket(), done.error().text());
      txids.push_back(done ? done->txid : done.error().ticket()->txid);
    };
    writer_->queue.submit({EncodedTransaction(transaction).bytes(), id}, note,
                          SubmitQueue::Full::kPass);
  }
  while (txids.size() < transactions.size()) world_.run_for(std::chrono::milliseconds(1));
  return txids;
}

void RmWorld::write_skipped(const rm::Transaction& transaction) {
  rm::Transaction poisoned = transaction;
  poisoned.push_back(rm::StoreApplication{application_of(1, kPoison)});
  const Result<void> started = start("rm1", write_all({poisoned}).front());
  CHECK(started.has_value(), started.error().text());
}

TxId RmWorld::checkpoint() {
  const TxId image = world_.wait(writer_->leader->checkpoint()).value();
  world_.run_for(std::chrono::seconds(1));  // for the purge
  return image;
}

TxId RmWorld::end_of_log() {
  world_.run_for(std::chrono::seconds(2));
  return writer_->state.position().txid;
}

TxId RmWorld::end_with_each_kind_of_record(TxId skipped) {
  stop();
  const LocalLogOptions small{.segment_bytes = 128u << 10, .disk_reserve_bytes = 16u << 10};
  auto journal =
      world_.wait(LocalJournal::open(world_.seams(), "/data/journal", small, {})).value();
  auto writer = world_.wait(journal->become_writer({"rm9", "rm9", RmState().schema()})).value();
  const auto append = [&](FrameKind kind, const auto& record) {
    return world_.wait(writer->append_control(kind, encode(record))).value()->header().first();
  };
  append(FrameKind::kSkip, Skip{skipped, "poison"});
  append(FrameKind::kCheckpointMark, CheckpointMark{"rm9"});
  append(FrameKind::kFeatureVersion, FeatureVersion{7});
  Configuration next = decode_configuration(as_bytes(journal->configuration())).value();
  next.txid = writer->end().txid.next();
  next.level = 5;
  next.lease_ms = 1500;
  append(FrameKind::kConfiguration, next);
  append(FrameKind::kSkip,
         Skip{append(FrameKind::kExpiry, Expiry{"workers", {{"w1", skipped}}}), "no such set"});
  const TxId upgrade = append(FrameKind::kProgramVersion, ProgramVersion{2, 1});
  const rm::Transaction stored = {rm::StoreApplication{application_of(2, "bert")}};
  const SubmissionId id{.client = {.id = {3, 4}}, .number = 1};
  FrameBuilder frame(4096);
  frame.add(EncodedTransaction(stored).bytes(), &id);
  CHECK(world_.wait(writer->append(std::move(frame), RunOn{})).has_value());
  CHECK(world_.wait(writer->close()).has_value());
  return upgrade;
}

Printed RmWorld::with_history(const ViewOptions& options,
                              const std::function<Task<Result<void>>(KeptHistory&)>& work) {
  const auto command = [&](Viewer& viewer) {
    KeptHistory history(viewer, {place});
    Result<void> done = world_.wait(history.open());
    if (done) done = world_.wait(work(history));
    if (!done) viewer.problem(done.error());
    return done.has_value();
  };
  return run_with_console<Viewer>(command, world_.seams(), options, [](bool) {});
}

Printed RmWorld::explain(const std::vector<std::string>& keys, ViewOptions options,
                         const std::string& to) {
  UpgradedRmState machine;
  const LinkedState state{machine,
                          [&](std::string_view key) { return find_rm_record(machine, key); }};
  return with_history(options, [&](KeptHistory& history) {
    return explain_records(history, state, {keys, parse_moment(to).value()},
                           history.viewer().out());
  });
}

Printed RmWorld::replay(const std::string& to, const std::string& directory) {
  UpgradedRmState machine;
  return with_history({}, [&](KeptHistory& history) {
    return replay_to_image(history, machine, parse_moment(to).value(), directory);
  });
}

Printed RmWorld::view(Task<void> (*what)(Viewer&), std::vector<std::string> paths) {
  return run_command(what, world_.seams(), ViewOptions{.paths = std::move(paths), .json = true},
                     [this](Task<void> viewing) { world_.wait(kj::mv(viewing)); });
}

}  // namespace varve::testing
