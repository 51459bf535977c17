#include "journal/node/upkeep/copy_repair.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"
#include "journal/member_addresses.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/start_question.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kComparisonPause{200};

class CopyComparison {
 public:
  CopyComparison(Seams seams, JournalCopy& copy, std::chrono::nanoseconds patience)
      : seams_(seams), copy_(copy), patience_(patience) {
    note(copy.state(), true);
  }

  Task<void> run() {
    co_await hear_all();
    while (true) {
      const Result<void> ended = co_await copy_.end_comparison(best_end_, promised_, promised_to_);
      if (ended) break;
      co_await seams_.clock.after(kComparisonPause);
    }
    seams_.log(LogLevel::kInfo,
               fmt::format("journal {}: the restored files are compared with all members: they end "
                           "at txid {}, and the best log at txid {}",
                           copy_.name(), copy_.log()->end().txid.value, best_end_.txid.value));
    // A writer brings the missing frames, as for any member that is behind.
    while (copy_.restored().end_to_reach(copy_.log()->end()) || !copy_.log()->tail_certain())
      co_await seams_.clock.after(kComparisonPause);
    co_await copy_.restored().finish();
  }

 private:
  Task<void> hear_all() {
    for (auto missing = unheard(); !missing.empty();) {
      std::vector<std::string> addresses;
      std::vector<Task<void>> questions;
      for (const auto& [address, disk] : missing) {
        addresses.push_back(address);
        questions.push_back(ask(address, disk));
      }
      copy_.restored().wait_for(addresses);
      for (Task<void>& question : questions) co_await std::move(question);
      missing = unheard();
      if (!missing.empty()) co_await seams_.clock.after(kComparisonPause);
    }
  }

  // The members may have changed since the copy was taken. The newest committed configuration
  // counts, and so does each later one, because any of those may still be committed.
  std::multimap<std::string, Uuid> unheard() const {
    TxId committed;
    for (const wire::CopyState& state : heard_)
      if (state.configuration.txid <= state.committed.txid)
        committed = std::max(committed, state.configuration.txid);
    std::multimap<std::string, Uuid> missing;
    std::vector<Uuid> known;
    for (const wire::CopyState& state : heard_) known.push_back(state.disk);
    for (const wire::CopyState& state : heard_) {
      if (state.configuration.txid < committed) continue;
      const Configuration configuration =
          decode_configuration(as_bytes(state.configuration.bytes)).value_or(Configuration());
      for (const Member& member : configuration.members) {
        if (is_directory(member) || std::ranges::count(known, member.disk) > 0) continue;
        known.push_back(member.disk);
        missing.emplace(member.address, member.disk);
      }
    }
    return missing;
  }

  Task<void> ask(std::string address, Uuid disk) {
    kj::Own<NodeConnection> connection;
    const Result<wire::CopyState> state =
        co_await ask_for_state(seams_, address, copy_.identity(), connection, patience_);
    // A new disk at that address knows nothing of what the old disk has acknowledged.
    if (!state || state->disk != disk) co_return;
    Result<void> certain = ok();
    if (!state->tail_certain)
      certain = co_await ask_about_start(seams_, address, copy_.identity(), patience_);
    // An unknown tail may hide the frames that this node has lost. Restored files (kBusy) count all
    // the same, or a cluster that consists of copies would wait for ever.
    if (certain || certain.error().code() == ErrorCode::kBusy) note(*state, certain.has_value());
  }

  void note(const wire::CopyState& state, bool is_certain) {
    heard_.push_back(state);
    const LogPosition end = state.end();
    if (is_certain && std::pair(end.epoch, end.txid) > std::pair(best_end_.epoch, best_end_.txid))
      best_end_ = end;
    if (state.promised <= promised_) return;
    promised_ = state.promised;
    promised_to_ = state.promised_to;
  }

  Seams seams_;
  JournalCopy& copy_;
  const std::chrono::nanoseconds patience_;
  std::vector<wire::CopyState> heard_;  // the own state too
  LogPosition best_end_;
  Epoch promised_;
  Uuid promised_to_;
};

// Compares the end of restored files with the ends of all other members (protocol R143).
// Errors:  a member that does not answer is asked again, for ever.
//
// Resolves when the files count as originals. `copy` must outlive the task. `patience`: for each
// answer. Precondition: copy.restored().wait().
Task<void> compare_with_members(Seams seams, JournalCopy& copy, std::chrono::nanoseconds patience) {
  CopyComparison comparison(seams, copy, patience);
  co_await comparison.run();
}

// For a segment in which a reader has met damage: as fast as the disk reads.
constexpr std::uint64_t kUnboundedBytesPerSecond = std::uint64_t{1} << 34;

// The frames of a stream up to `last`, as a log's reader gives them.
class StreamedSegment final : public FrameReader {
 public:
  StreamedSegment(kj::Own<FrameStream> stream, TxId last) : stream_(kj::mv(stream)), last_(last) {}
  ~StreamedSegment() noexcept(false) override {}

  Task<Result<std::vector<FrameView>>> next() override {
    std::vector<FrameView> views;
    while (views.empty() && stream_->position().txid < last_) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await stream_->next());
      for (const FramePtr& frame : frames)
        views.push_back({&frame->header(), frame->body(), frame});
    }
    co_return views;
  }

 private:
  kj::Own<FrameStream> stream_;
  TxId last_;
};

// True when the member's log has other frames there, ends before them, or begins behind them.
bool has_no_such_frames(ErrorCode code) {
  return code == ErrorCode::kNotFound || code == ErrorCode::kBusy || code == ErrorCode::kForeign;
}

bool is_damaged(const LocalLog& log, TxId place) {
  const std::vector<DamagedSegment> damaged = log.damaged();
  return std::ranges::any_of(damaged, [place](const DamagedSegment& d) {
    return d.first <= place && place <= d.last.txid;
  });
}

}  // namespace

CopyRepair::CopyRepair(Seams seams, JournalCopy& copy, RepairOptions options)
    : seams_(seams), copy_(copy), options_(options) {
  tasks_.add(keep_mending());
  if (copy.restored().wait()) tasks_.add(compare_with_members(seams, copy, options.patience));
}

CopyRepair::~CopyRepair() noexcept(false) {}

std::vector<std::string> CopyRepair::peers() const {
  const std::shared_ptr<LocalLog> log = copy_.log();
  return member_addresses_of_both(log->configuration().bytes, writers_configuration_,
                                  log->disk_id());
}

Task<void> CopyRepair::keep_mending() {
  while (true) {
    co_await seams_.clock.after(options_.retry);
    if (copy_.failure()) continue;
    co_await look_at_unreadable();
    const std::vector<DamagedSegment> damaged = copy_.log()->damaged();
    for (const DamagedSegment& segment : damaged) co_await mend(segment);
  }
}

Task<void> CopyRepair::mend(DamagedSegment damaged) {
  std::string problems;
  const std::vector<std::string> addresses = peers();
  bool none_has_it = addresses.empty();
  for (const std::string& address : addresses) {
    auto mended = co_await mend_from(address, damaged);
    if (mended) {
      seams_.log(LogLevel::kInfo,
                 fmt::format("journal {}: txids {} to {} were corrupt and are repaired from {}",
                             copy_.name(), damaged.first.value, damaged.last.txid.value, address));
      co_return;
    }
    problems += fmt::format(" {};", mended.error().text());
    none_has_it = none_has_it || has_no_such_frames(mended.error().code());
    if (mended.error().code() != ErrorCode::kNotFound) continue;
    // Members purge by the writer's order, when an image holds those transactions. So this copy
    // may purge them too, instead of mending them. It purges up to the start of the other log,
    // since the epoch of the last damaged frame may not be known.
    auto start = co_await start_of_log_at(address);
    if (!start || *start < damaged.last.txid) continue;
    auto dropped = co_await copy_.damage().purge(damaged.last.txid, *start);
    if (dropped || copy_.damage().give_up_hole(damaged.first)) co_return;
    problems += fmt::format(" {};", dropped.error().text());
  }
  copy_.damage().note_unmended(damaged.first, none_has_it);
  seams_.log(
      LogLevel::kWarning,
      fmt::format("journal {}: txids {} to {} are corrupt ({}), and no member gives them now:{}",
                  copy_.name(), damaged.first.value, damaged.last.txid.value, damaged.what,
                  problems));
}

Task<Result<TxId>> CopyRepair::start_of_log_at(std::string address) {
  wire::Open open = wire::Open::of(copy_.identity());
  CO_ASSIGN_OR_RETURN(kj::Own<NodeConnection> connection,
                      co_await NodeConnection::open(seams_, std::move(address), std::move(open),
                                                    options_.patience));
  const auto* state = std::get_if<wire::CopyState>(&connection->opened());
  if (state == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("it has no journal {}", copy_.name()));
  co_return state->start.position.txid;
}

Task<Result<void>> CopyRepair::mend_from(std::string address, DamagedSegment damaged) {
  std::vector<LogPosition> after{damaged.before};
  CO_ASSIGN_OR_RETURN(
      kj::Own<FrameStream> stream,
      co_await FrameStream::open(seams_, std::move(address), copy_.identity(), std::move(after),
                                 damaged.last, options_.patience));
  kj::Own<FrameReader> good = kj::heap<StreamedSegment>(kj::mv(stream), damaged.last.txid);
  co_return co_await copy_.damage().mend(damaged.first, kj::mv(good));
}

// Readers have met damage. Reading the whole segment makes it known to the log. A segment that
// still grows is read when it is finalized: to open the log again for it could take a voter from a
// writer that is well.
Task<void> CopyRepair::look_at_unreadable() {
  const std::shared_ptr<LocalLog> log = copy_.log();
  const std::set<TxId> places = copy_.damage().unreadable();
  for (const TxId place : places) {
    const std::vector<SegmentInfo> segments = log->segments();
    const auto holding = std::ranges::find_if(segments, [place](const SegmentInfo& segment) {
      return segment.name.first <= place && place <= segment.last;
    });
    if (holding != segments.end() && !holding->name.last) continue;
    if (holding != segments.end()) {
      auto scrubbed = co_await log->scrub(holding->name.first, kUnboundedBytesPerSecond);
      if (!scrubbed) co_return;
    }
    if (!is_damaged(*log, place)) copy_.damage().forget_unreadable(place);
  }
}

}  // namespace varve
