#include "journal/shared/shared_journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/open_names.h"
#include "base/result.h"
#include "base/seams.h"
#include "editlog/format/control.h"
#include "journal/cursor.h"
#include "journal/local/local_writer.h"
#include "journal/outcome.h"
#include "journal/segment_schema.h"
#include "journal/shared/shared_mount.h"
#include "journal/shared/shared_purge.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_reign.h"
#include "journal/shared/shared_takeover.h"

namespace varve {
namespace {

// The writer in a shared directory: a LocalWriter on its epoch's own log. It commits only what it
// synced before a newer epoch came up.
//
// Threads: the event loop's.
// Errors:  kFenced from the moment a newer epoch is seen; kOutcomeUnknown, with a ticket, for what
//          was under way then.
class SharedWriter final : public JournalWriter {
 public:
  SharedWriter(Seams seams, std::shared_ptr<SharedReign> reign, RollPolicy roll,
               std::string segment_start)
      : reign_(std::move(reign)),
        writer_(seams, reign_->log(), roll, reign_->epoch(), std::move(segment_start),
                reign_.get()) {}
  ~SharedWriter() noexcept(false) override { reign_->end_hold(); }

  Epoch epoch() const override { return writer_.epoch(); }
  LogPosition end() const override { return writer_.end(); }
  LogPosition committed() const override { return writer_.committed(); }
  kj::Promise<Result<FramePtr>> append(FrameBuilder&& transactions, RunOn where) override;
  kj::Promise<Result<FramePtr>> append_control(FrameKind kind, std::string body) override;
  kj::Promise<Error> when_over() override { return reign_->when_over(); }
  std::shared_ptr<const ReignHold> hold() const override { return reign_->hold(); }
  void roll() override { writer_.roll(); }
  void set_schema(const SchemaInfo& schema) override { writer_.set_schema(schema); }
  kj::Promise<Result<void>> close() override;

  // Appends the EpochStart. When it resolves the reign has begun, and readers can know it.
  Task<Result<void>> begin(std::string epoch_start);

 private:
  const std::shared_ptr<SharedReign> reign_;
  LocalWriter writer_;
};

kj::Promise<Result<FramePtr>> SharedWriter::append(FrameBuilder&& transactions, RunOn where) {
  if (reign_->over()) return Result<FramePtr>(fail(*reign_->over()));
  return writer_.append(kj::mv(transactions), where);
}

kj::Promise<Result<FramePtr>> SharedWriter::append_control(FrameKind kind, std::string body) {
  if (reign_->over()) return Result<FramePtr>(fail(*reign_->over()));
  return writer_.append_control(kind, std::move(body));
}

kj::Promise<Result<void>> SharedWriter::close() {
  reign_->end_hold();
  return writer_.close().then([this](Result<void>&& closed) -> kj::Promise<Result<void>> {
    // A successor may have removed the files.
    if (!closed && is_path_lost(closed.error()))
      return reign_->may_commit().then(
          [closed](Result<void>&& alone) { return alone ? closed : kj::mv(alone); });
    if (!closed) return Result<void>(kj::mv(closed));
    return reign_->announce();
  });
}

Task<Result<void>> SharedWriter::begin(std::string epoch_start) {
  auto started = co_await writer_.append_control(FrameKind::kEpochStart, std::move(epoch_start));
  // Only the EpochStart is lost: the reason why the reign is over says more than an unknown
  // outcome.
  if (!started && reign_->over()) co_return fail(*reign_->over());
  if (!started) co_return fail(started.error());
  co_return co_await reign_->announce();
}

}  // namespace

SharedJournal::~SharedJournal() noexcept(false) {}

Task<Result<kj::Own<SharedJournal>>> SharedJournal::open(Seams seams, std::string path,
                                                         LocalLogOptions options, RollPolicy roll) {
  auto shared = co_await SharedDirectory::open(seams, path);
  if (!shared) co_return fail(shared.error());
  auto view = co_await view_shared(**shared);
  if (!view) co_return fail(view.error());
  const std::optional<MountEntry> mount = co_await (*shared)->mount();
  auto journal = kj::heap<SharedJournal>(seams, kj::mv(*shared), options, roll, std::move(*view));
  if (mount && is_nfs(*mount)) journal->judge_mount(*mount);
  co_return kj::mv(journal);
}

void SharedJournal::judge_mount(const MountEntry& mount) {
  std::vector<std::string>& problems = mount_problems_.emplace();
  for (const MountFlaw& flaw : flaws_of(mount)) {
    seams_.log(LogLevel::kWarning, flaw.line(shared_->path()));
    if (flaw.is_unfit) problems.push_back(flaw.line(shared_->path()));
  }
}

JournalStatus SharedJournal::status() const {
  JournalStatus status{.first = start().txid.next(),
                       .last = view_.end.txid,
                       .segments = view_.segments.size(),
                       .bytes = view_.bytes(),
                       .torn_bytes_cut = view_.torn_bytes};
  if (!reign_) return status;
  status.last = reign_->log().committed().txid;
  status.segments = older_.size() + reign_->log().segments().size();
  status.bytes = reign_->log().disk_bytes();
  for (const SharedSegment& segment : older_) status.bytes += segment.bytes;
  return status;
}

std::vector<SegmentInfo> SharedJournal::segments() const {
  if (!reign_) return view_.segments;
  std::vector<SegmentInfo> all;
  for (const SharedSegment& segment : older_) all.push_back(segment.info());
  for (const SegmentInfo& own : reign_->log().segments()) all.push_back(own);
  return all;
}

LogPosition SharedJournal::start() const {
  if (!reign_) return view_.start;
  return start_of(older_, reign_->log().start().position);
}

Task<Result<kj::Own<JournalWriter>>> SharedJournal::become_writer(WriterClaim claim) {
  // Each claim leaves a file, and replicas may campaign for ever where the journal has ended. The
  // second look is needed because a writer may have dropped an uncommitted closing record.
  if (!check_home(*shared_, configuration())) {
    CO_ASSIGN_OR_RETURN(const SharedView now, co_await view_shared(*shared_));
    CO_TRY(check_home(*shared_, now.configuration.bytes));
  }
  // A command may lead on an unsafe mount, because a fence must work there too.
  if (!claim.is_command) {
    const Result<void> safe = require_safe_mount(co_await shared_->mount());
    if (!safe) co_return fail(safe.error().within("writing to the journal in " + shared_->path()));
  }
  const Uuid writer_id = seams_.random.uuid();
  SharedTakeover takeover(*shared_, options_, writer_id);
  if (claim.force) claim.silent.reset();
  auto taken = co_await takeover.run(claim.silent);
  if (!taken) co_return fail(taken.error());
  auto reign = std::make_shared<kj::Own<SharedReign>>(kj::mv(*taken));
  std::shared_ptr<SharedReign> owner(reign, reign->get());
  // A purge of our last reign may be under way. It uses reign_ and older_, which we replace.
  const Turns::Turn turn = co_await removing_.take();
  auto older = co_await find_history(*shared_, owner->record());
  if (!older) {
    CO_TRY(co_await owner->may_commit());  // a newer writer may have purged them: that is no damage
    co_return fail(older.error());
  }
  // An older writer may have purged more than was known when the epoch began. Our record notes it,
  // because the older writer's files, which prove it, will be removed.
  const LogPosition begins = start_of(*older, owner->record().base);
  if (owner->record().has_older_segments()) CO_TRY(co_await owner->move_start(begins));

  // A move or a restore may have brought a level and a lease along.
  auto configuration = decode_configuration(as_bytes(owner->log().configuration().bytes));
  if (!configuration) co_return fail(configuration.error());
  const SegmentStart segment_start{claim.schema.compiled, claim.schema.transaction_type,
                                   claim.schema.name, *configuration};
  auto writer = kj::heap<SharedWriter>(seams_, owner, roll_, encode(segment_start));
  // The end of the epoch before may have been copied into a segment that is still in progress.
  CO_ASSIGN_OR_RETURN(const bool other_schema,
                      co_await has_other_schema(owner->log(), segment_start));
  if (other_schema) writer->set_schema(claim.schema);
  std::string epoch_start =
      encode(EpochStart{writer_id, std::move(claim.name), std::move(claim.host)});
  auto begun = co_await writer->begin(std::move(epoch_start));
  if (!begun)
    co_return fail(begun.error().within(fmt::format("starting epoch {}", owner->epoch().value)));
  owner->watch(options_.mark_delay, claim.released.value + 1 == owner->epoch().value);
  reign_ = std::move(owner);
  older_ = std::move(*older);
  tasks_.add(tidy());
  co_return kj::Own<JournalWriter>(kj::mv(writer));
}

// In the background. When it fails the next writer removes the rest.
Task<void> SharedJournal::tidy() {
  const Turns::Turn turn = co_await removing_.take();
  auto tidied = co_await tidy_shared(*shared_, reign_->epoch(), older_);
  if (!tidied)
    seams_.log(LogLevel::kWarning,
               tidied.error().within("removing what older writers left").text());
}

Task<Result<kj::Own<FrameReader>>> SharedJournal::read_after(LogPosition after) {
  if (!reign_ && after.txid >= view_.end.txid) {
    CO_ASSIGN_OR_RETURN(view_, co_await view_shared(*shared_));
  }
  const bool is_deposed = reign_ && reign_->over();
  LogPosition end = reign_ && !is_deposed ? reign_->log().end() : view_.end;
  // A deposed writer does not know how far its successors have written.
  if (is_deposed && after.txid > end.txid) end = after;
  CO_TRY(check_position("the log", after, start(), end));
  const SharedReader::After behind{after.txid, after.digest, after.epoch};
  co_return kj::Own<FrameReader>(kj::heap<SharedReader>(*shared_, reign_, behind));
}

// With a reign, start() and status() come from its log and not from the view.
Task<Result<void>> SharedJournal::refresh() {
  if (reign_) co_return ok();
  Result<SharedView> view = co_await view_shared(*shared_);
  if (!view) co_return fail(view.error().with_code(ErrorCode::kBusy));
  view_ = *std::move(view);
  co_return ok();
}

Task<Result<void>> SharedJournal::purge(TxId upto) {
  if (!reign_)
    co_return fail(ErrorCode::kRefused,
                   fmt::format("purging {}: only the writer purges", shared_->path()));
  if (purge_limit_) {
    CO_ASSIGN_OR_RETURN(const TxId limit, co_await purge_limit_());
    upto = std::min(upto, limit);
  }
  // A dropped store would fail the epoch's record, and so the close.
  kj::Promise<Result<void>> removed = purges_.see_through<Result<void>>(remove_up_to(upto));
  co_return co_await kj::mv(removed);
}

Task<Result<void>> SharedJournal::remove_up_to(TxId upto) {
  const Turns::Turn turn = co_await removing_.take();
  const TxId committed = reign_->log().committed().txid;
  CO_TRY(co_await reign_->may_commit());
  co_return co_await purge_shared(*shared_, *reign_, older_, std::min(upto, committed));
}

Task<Result<LogPosition>> SharedJournal::committed_now() {
  CO_ASSIGN_OR_RETURN(const LogPosition known, co_await known_committed(*shared_));
  const bool ours_is_higher = reign_ && reign_->log().committed().txid > known.txid;
  co_return ours_is_higher ? reign_->log().committed() : known;
}

Task<Result<LogPosition>> SharedJournal::newest_end() {
  if (const std::shared_ptr<SharedReign> reign = reign_) {
    const Result<void> alone = co_await reign->may_commit();
    if (alone) co_return reign->log().committed();
  }
  const Result<LogPosition> end = co_await end_.find();
  if (!end) co_return fail(end.error().with_code(ErrorCode::kBusy));
  co_return end;
}

Task<Result<Outcome>> SharedJournal::outcome(Ticket ticket) {
  CO_ASSIGN_OR_RETURN(const LogPosition known, co_await committed_now());
  const ReadAfterTxid read = [this](TxId after) {
    const SharedReader::After behind{after, std::nullopt};
    return Result<kj::Own<FrameReader>>(kj::heap<SharedReader>(*shared_, reign_, behind));
  };
  co_return co_await outcome_between(start().txid, known, read, ticket);
}

Task<Result<void>> SharedJournal::close() {
  tasks_.clear();
  if (!reign_) co_return ok();
  const Turns::Turn turn = co_await removing_.take();
  co_return co_await reign_->close();
}

}  // namespace varve
