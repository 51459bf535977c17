#include "editlog/log/local_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/drop_guard.h"
#include "base/os_error.h"
#include "base/result.h"
#include "editlog/recovery/log_format.h"

namespace varve {
namespace {

// A write with a cut in the slots takes five syncs. Fewer plain writes are quicker.
constexpr std::size_t kPlainWritesMax = 4;

SegmentPreparerOptions preparer_options(const LocalLogOptions& options, Uuid namespace_id) {
  const std::uint64_t file_bytes = usual_segment_bytes(options);
  // The reserve must do for one recovery copy.
  const std::uint64_t reserve =
      options.disk_reserve_bytes == 0 ? 0 : std::max(options.disk_reserve_bytes, file_bytes);
  return {.namespace_id = namespace_id,
          .file_bytes = file_bytes,
          .reserve_bytes = reserve,
          .direct = options.direct_io,
          .stock = options.prepared_segments};
}

}  // namespace

Task<Result<void>> LocalLog::format(Directory& directory, SlotState state) {
  return format_log(directory, std::move(state));
}

Task<Result<bool>> LocalLog::is_formatted(Directory& directory) {
  return log_is_formatted(directory);
}

Task<Result<kj::Own<LocalLog>>> LocalLog::open(Seams seams, kj::Own<Directory> directory,
                                               LocalLogOptions options,
                                               std::optional<Uuid> expected_namespace) {
  CO_ASSIGN_OR_RETURN(kj::Own<DirectoryLock> lock, co_await directory->lock());
  auto recovered = co_await recover_log(seams, *directory, options, expected_namespace);
  if (!recovered) co_return fail(recovered.error());
  co_return kj::heap<LocalLog>(seams, kj::mv(directory), kj::mv(lock), options, kj::mv(*recovered));
}

LocalLog::LocalLog(Seams seams, kj::Own<Directory> directory, kj::Own<DirectoryLock> lock,
                   LocalLogOptions options, RecoveredLog recovered)
    : seams_(seams),
      directory_(kj::mv(directory)),
      lock_(kj::mv(lock)),
      options_(options),
      report_(std::move(recovered.report)),
      health_(seams.log, directory_->path()),
      contents_(recovered),
      marks_(seams.clock, kj::mv(recovered.slots), options.mark_delay,
             [this](const Error& error) { health_.fail_with(error); }),
      pace_(seams.clock, options.step_bytes),
      preparer_(seams, *directory_, pace_, preparer_options(options, marks_.state().namespace_id)),
      finalizer_(*directory_, contents_, health_, pace_, options.prepared_segments - 1),
      intake_(seams,
              {*directory_, contents_, marks_, pace_, preparer_, finalizer_, changes_, health_}),
      repair_(seams, *directory_, options_, contents_, marks_, finalizer_, health_),
      purge_(seams.clock, *directory_, contents_, marks_, preparer_, repair_, health_) {
  preparer_.prepare_ahead();
}

LocalLog::~LocalLog() noexcept(false) {}

std::vector<SegmentInfo> LocalLog::segments() const {
  std::vector<SegmentInfo> infos;
  for (const auto& segment : contents_.segments().all())
    infos.push_back({segment->name(), segment->last.txid, segment->bytes});
  return infos;
}

std::uint64_t LocalLog::segment_space() const {
  const SegmentWriter* writer = contents_.writer();
  return writer != nullptr ? writer->space() : 0;
}

std::uint64_t LocalLog::new_segment_space() const {
  return frames_end_max(usual_segment_bytes(options_)) - kFramesOffset;
}

std::uint64_t LocalLog::segment_bytes_used() const {
  const SegmentWriter* writer = contents_.writer();
  return writer != nullptr ? writer->contents().frame_bytes() : 0;
}

std::uint64_t LocalLog::segment_transactions() const {
  const SegmentWriter* writer = contents_.writer();
  return writer != nullptr ? writer->contents().transactions() : 0;
}

Task<Result<void>> LocalLog::promise(Epoch epoch, Uuid writer) {
  CO_TRY(health_.usable());
  pace_.note_takeover();
  auto promised = co_await marks_.promise(epoch, writer);
  co_return health_.note(std::move(promised));
}

Task<Result<void>> LocalLog::append(std::vector<FramePtr> frames, RunOn where, Space space) {
  CO_TRY(health_.usable());
  if (frames.empty()) co_return ok();
  CO_TRY(contents_.may_grow());
  const LogPosition end = contents_.end();
  CHECK(frames.front()->header().previous == end.digest &&
            frames.front()->header().first() == end.txid.next(),
        frames.front()->header().first_txid, end.txid.value);
  const Turns::Turn turn = changes_.take_now();
  DropGuard change([this] { health_.dropped_half_way(); });
  // No start gets past its log without these two kinds.
  if (const FrameKind last = frames.back()->header().frame_kind();
      last == FrameKind::kEpochStart || last == FrameKind::kSkip)
    space = Space::kReserved;
  std::vector<AppendGroup> groups = group_by_segment(std::move(frames));
  // All the space first: a refusal leaves everything as it was.
  auto prepared = co_await take_space(groups, space);
  if (!prepared) {
    change.finish();
    if (is_passing_want(prepared.error()))
      co_return fail(ErrorCode::kNoSpace, prepared.error().text());
    health_.fail_with(prepared.error());
    co_return fail(prepared.error());
  }
  std::size_t next_prepared = 0;
  Result<void> done = ok();
  if (outgrows(groups.front())) done = co_await grow(kj::mv((*prepared)[next_prepared++]));
  for (std::size_t i = 0; i < groups.size() && done; ++i) {
    AppendGroup& group = groups[i];
    if (group.rolls())
      done = co_await open_segment(kj::mv((*prepared)[next_prepared++]), std::move(group.frames),
                                   where);
    else
      done = co_await append_group(std::move(group.frames), where);
  }
  change.finish();
  if (done) preparer_.after_append();
  co_return health_.note(std::move(done));
}

std::optional<Result<void>> LocalLog::append_now(const std::vector<FramePtr>& frames) {
  SegmentWriter* writer = contents_.writer();
  if (!health_.usable() || writer == nullptr || contents_.segments().newest().damage)
    return std::nullopt;
  std::uint64_t bytes = 0;
  for (const FramePtr& frame : frames) {
    bytes += frame->header().frame_bytes();
    if (frame->header().rolls() || bytes > writer->space()) return std::nullopt;
    if (frame->header().committed > end().txid.value) return std::nullopt;
  }
  const Turns::Turn turn = changes_.take_now();
  const std::uint64_t offset = writer->end();
  std::optional<Result<void>> written = writer->append_now(frames);
  if (!written) return std::nullopt;
  if (written->has_value()) {
    appended(frames, offset);
    preparer_.after_append();
  }
  return health_.note(*std::move(written));
}

// See LocalLogOptions::begins_small. The size of that file; 0: the group gets a usual one.
std::uint64_t LocalLog::small_file_for(const AppendGroup& group) const {
  const bool begins_reign = group.frames.back()->header().frame_kind() == FrameKind::kEpochStart;
  if (!options_.begins_small || !begins_reign || !group.rolls() || !preparer_.is_late()) return 0;
  const std::uint64_t bytes = segment_file_bytes(group.bytes() + options_.step_bytes);
  return 2 * bytes <= usual_segment_bytes(options_) ? bytes : 0;
}

// The segment in progress has no room for it.
bool LocalLog::outgrows(const AppendGroup& group) const {
  return !group.rolls() && group.bytes() > segment_space();
}

// A file for each new segment, and before them one for the segment in progress if that must grow.
// On a full disk, frames that must be stored all the same get files of just their size.
Task<Result<std::vector<PreparedSegment>>> LocalLog::take_space(
    const std::vector<AppendGroup>& groups, Space space) {
  std::vector<std::uint64_t> usual;
  std::vector<std::uint64_t> least;
  if (outgrows(groups.front())) {
    least.push_back(segment_file_bytes(segment_bytes_used() + groups.front().bytes()));
    usual.push_back(std::max(2 * contents_.writer()->file_bytes(), least.back()));
  }
  for (const AppendGroup& group : groups) {
    if (!group.rolls()) continue;
    least.push_back(segment_file_bytes(group.bytes()));
    usual.push_back(std::max(usual_segment_bytes(options_), least.back()));
  }
  if (usual.empty()) co_return std::vector<PreparedSegment>();
  if (const std::uint64_t bytes = small_file_for(groups.back()); bytes > 0 && usual.size() == 1) {
    auto small = co_await preparer_.take_small(bytes);
    if (small) co_return small;
  }
  if (space == Space::kSpare) co_return co_await preparer_.take(std::move(usual));
  co_return co_await preparer_.take(std::move(usual), std::move(least));
}

// The segment in progress goes on in a larger file.
Task<Result<void>> LocalLog::grow(PreparedSegment prepared) {
  LogSegment& old = contents_.segments().newest();
  const FramesToCopy frames = all_frames(old.writer->contents());
  CO_ASSIGN_OR_RETURN(auto writer, co_await copy_segment(*directory_, old.writer->file(), frames,
                                                         kj::mv(prepared)));
  auto grown = std::make_shared<LogSegment>();
  grown->header = old.header;
  grown->last = old.last;
  grown->durable_end = old.durable_end;
  grown->visible_end = old.visible_end;
  grown->bytes = writer->file_bytes();
  grown->writer = kj::mv(writer);
  contents_.segments().replace_newest(std::move(grown));
  co_return ok();
}

Task<Result<void>> LocalLog::append_group(std::vector<FramePtr> group, RunOn where) {
  SegmentWriter* writer = contents_.writer();
  CHECK(writer != nullptr, group.front()->header().first_txid);
  const auto writes = split_where_committed(group);
  if (writes.size() <= kPlainWritesMax) {
    for (const std::vector<FramePtr>& frames : writes) {
      const std::uint64_t offset = writer->end();
      CO_TRY(co_await writer->append(frames, where));
      appended(frames, offset);
    }
    co_return ok();
  }
  // With a cut in the slots, recovery takes back all of an interrupted write.
  const std::uint64_t offset = writer->end();
  CO_TRY(co_await marks_.begin_cut(end()));
  CO_TRY(co_await writer->append(group, where));
  CO_TRY(co_await marks_.finish_cut());
  appended(group, offset);
  co_return ok();
}

Task<Result<void>> LocalLog::open_segment(PreparedSegment prepared, std::vector<FramePtr> group,
                                          RunOn where) {
  const FrameHeader& first = group.front()->header();
  auto segment = std::make_shared<LogSegment>();
  segment->header =
      make_segment_header(first.namespace_id, first.lineage, first.first(), first.previous);
  segment->bytes = prepared.file_bytes();
  segment->visible_end = kFramesOffset;
  CO_ASSIGN_OR_RETURN(segment->writer,
                      co_await SegmentWriter::open_new(*directory_, kj::mv(prepared),
                                                       segment->header, group, where));
  contents_.segments().add(std::move(segment));
  appended(group, kFramesOffset);
  finalizer_.look();
  co_return ok();
}

void LocalLog::appended(const std::vector<FramePtr>& group, std::uint64_t offset) {
  contents_.append(group, offset);
  pace_.note_append(contents_.writer()->end() - offset);
  marks_.appended(contents_.end(), contents_.writer()->salt());
}

void LocalLog::set_committed(LogPosition position) {
  contents_.set_committed(position);
  finalizer_.look();
}

void LocalLog::commit_up_to(TxId txid) {
  contents_.commit_up_to(txid);
  finalizer_.look();
}

Task<Result<std::uint64_t>> LocalLog::purge(TxId upto) {
  co_await finalizer_.when_past(upto);
  // The caller may go away, as a leader's checkpoint does. A dropped store would fail the slots.
  kj::Promise<Result<std::uint64_t>> purged =
      tasks_.see_through<Result<std::uint64_t>>(do_purge(upto));
  co_return co_await kj::mv(purged);
}

Task<Result<std::uint64_t>> LocalLog::do_purge(TxId upto) {
  const Turns::Turn turn = co_await purges_.take();
  co_return co_await purge_.purge(upto);
}

bool LocalLog::is_full() {
  if (!preparer_.is_full() || !health_.usable()) return false;
  if (!changes_.taken()) preparer_.look_for_room();
  return true;
}

Task<void> LocalLog::lend_reserve() {
  if (health_.usable()) co_await preparer_.lend_reserve();
}

Task<Result<kj::Own<FrameReader>>> LocalLog::read(TxId from) {
  co_return open_reader(from, ReadBound::kCommitted);
}

Task<Result<kj::Own<FrameReader>>> LocalLog::read_durable(TxId from) {
  co_return open_reader(from, ReadBound::kDurable);
}

Result<kj::Own<FrameReader>> LocalLog::open_reader(TxId from, ReadBound bound) {
  TRY(health_.not_closed());
  const TxId start = this->start().position.txid;
  if (from <= start || from > end().txid.next())
    return fail(ErrorCode::kNotFound,
                fmt::format("reading {} from txid {}: the log holds txids {} to {}",
                            directory_->path(), from.value, start.value + 1, end().txid.value),
                from <= start ? ErrorCause::kPurged : ErrorCause::kNone);
  // What a peer pulls was written past the page cache and is not read again: through it, copying
  // would take half of a core and of the speed.
  const bool direct = bound == ReadBound::kDurable && options_.direct_io;
  kj::Own<FrameReader> reader =
      kj::heap<LocalLogReader>(*directory_, contents_, from, bound, direct);
  return reader;
}

Task<Result<std::optional<LogPosition>>> LocalLog::find(TxId txid) {
  CO_TRY(health_.usable());
  std::optional<LogPosition> found;
  if (const auto known = contents_.known_end(txid)) {
    found = known->position;
    co_return found;
  }
  const auto segment = contents_.segments().find(txid);
  if (segment && !segment->readable())
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("looking for the frame that ends at txid {}: {}", txid.value,
                               segment->damage->what));
  if (!segment || txid > committed().txid) co_return found;
  LocalLogReader reader(*directory_, contents_, txid);
  CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
  if (!frames.empty() && frames.front().header->last() == txid)
    found = frames.front().header->position();
  co_return found;
}

Result<void> LocalLog::may_cut(LogPosition to) const {
  CHECK(committed().txid <= to.txid && to.txid < end().txid, committed().txid.value, to.txid.value,
        end().txid.value);
  const auto holding = contents_.segments().find(to.txid);
  const auto end = contents_.known_end(to.txid);
  const bool ends_there = end && end->position == to;
  if (holding && holding->damage && !ends_there)
    return fail(ErrorCode::kDamaged,
                fmt::format("truncating at txid {}: repair the segment first: {}", to.txid.value,
                            holding->damage->what));
  CHECK(ends_there, to.txid.value);
  return ok();
}

Task<Result<void>> LocalLog::cut(LogPosition to) {
  CO_TRY(health_.usable());
  CO_TRY(may_cut(to));
  const std::uint64_t end_offset = contents_.known_end(to.txid)->offset;
  const Turns::Turn turn = changes_.take_now();
  DropGuard change([this] { health_.dropped_half_way(); });
  Result<void> done;
  bool refused = false;
  {
    const Counted no_finalizing = finalizer_.pause();
    const Counted no_mending = repair_.pause();
    if (finalizer_.working()) co_await finalizer_.when_done();
    co_await repair_.when_files_rest();
    LogCut cut(*directory_, contents_.segments(), preparer_, to, contents_.segments().find(to.txid),
               end_offset);
    done = co_await cut.prepare(usual_segment_bytes(options_));
    refused = !done && is_passing_want(done.error());
    if (done) done = co_await cut_files(cut, to);
  }
  change.finish();
  finalizer_.look();
  if (refused) co_return done;  // nothing has changed
  preparer_.prepare_ahead();
  co_return health_.note(std::move(done));
}

Task<Result<void>> LocalLog::cut_files(LogCut& cut, LogPosition to) {
  CO_TRY(co_await marks_.begin_cut(to));
  cut.take_back();
  contents_.cut(to);
  CO_TRY(co_await cut.shorten());
  co_return co_await marks_.finish_cut();
}

Task<Result<void>> LocalLog::restart(LogStart start) {
  CO_TRY(health_.usable());
  CHECK(start.position.txid > committed().txid, start.position.txid.value, committed().txid.value);
  const Turns::Turn turn = changes_.take_now();
  DropGuard change([this] { health_.dropped_half_way(); });
  const Counted no_finalizing = finalizer_.pause();
  const Counted no_mending = repair_.pause();
  if (finalizer_.working()) co_await finalizer_.when_done();
  co_await repair_.when_files_rest();
  auto done = co_await marks_.begin_restart(std::move(start));
  if (done) {
    std::vector<std::shared_ptr<LogSegment>> dropped = contents_.segments().clear();
    contents_.begin_at(marks_.state().start);
    done = co_await remove_segment_files(*directory_, std::move(dropped));
  }
  if (done) done = co_await marks_.finish_restart();
  change.finish();
  co_return health_.note(std::move(done));
}

Task<Result<void>> LocalLog::note_removed(bool removed) {
  CO_TRY(health_.usable());
  auto noted = co_await marks_.note_removed(removed);
  co_return health_.note(std::move(noted));
}

Task<Result<void>> LocalLog::settle_tail() {
  CO_TRY(health_.usable());
  if (tail_certain()) co_return ok();
  auto settled = co_await marks_.settle_tail();
  co_return health_.note(std::move(settled));
}

Task<Result<void>> LocalLog::write_mark() {
  CO_TRY(health_.usable());
  // The caller may go away, as in purge().
  kj::Promise<Result<void>> marking = tasks_.see_through<Result<void>>(marks_.mark(end()));
  auto marked = co_await kj::mv(marking);
  co_return health_.note(std::move(marked));
}

Task<Result<void>> LocalLog::close() {
  if (health_.closed()) co_return ok();
  health_.close();
  if (changes_.taken()) {
    const Turns::Turn last = co_await changes_.take();
  }
  if (purges_.taken()) {
    const Turns::Turn last = co_await purges_.take();
  }
  preparer_.stop();
  if (finalizer_.working()) co_await finalizer_.when_done();
  Result<void> done = ok();
  if (failure()) {
    done = fail(*failure());
  } else {
    done = co_await marks_.mark(end());
  }
  marks_.stop();
  lock_ = nullptr;
  co_return done;
}

}  // namespace varve
