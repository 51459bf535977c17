// The public library's LogReader.
#include "varve/log_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/loop/loop_thread.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/log_level.h"
#include "editlog/format/repeat_finder.h"
#include "journal/kinds/journal_kind.h"
#include "journal/purged_start.h"
#include "library/api/confirmed_frames.h"
#include "library/config/option_checks.h"
#include "library/replica/options.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

// What a token says: "NAMESPACE-TXID-EPOCH-DIGEST".
struct ReadPlace {
  Uuid namespace_id;
  LogPosition position;
};

std::string to_token(const ReadPlace& place) {
  return fmt::format("{}-{}-{}-{}", to_hex(place.namespace_id), place.position.txid.value,
                     place.position.epoch.value, to_hex(place.position.digest));
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<ReadPlace> parse_token(std::string_view token) {
  std::array<std::string_view, 4> parts;
  for (std::string_view& part : parts) {
    const std::size_t end = std::min(token.find('-'), token.size());
    part = token.substr(0, end);
    token.remove_prefix(std::min(end + 1, token.size()));
  }
  const auto namespace_id = uuid_from_hex(parts[0]);
  const auto txid = parse_number(parts[1]);
  const auto epoch = parse_number(parts[2]);
  const auto digest = uuid_from_hex(parts[3]);
  if (!namespace_id || !txid || !epoch || !digest || !token.empty()) return std::nullopt;
  return ReadPlace{*namespace_id, {TxId{*txid}, Epoch{*epoch}, Digest{digest->low, digest->high}}};
}

// 0: the frame skips nothing.
TxId skipped_by(const FrameView& frame) {
  if (frame.header->frame_kind() != FrameKind::kSkip) return TxId{0};
  TransactionCursor record = frame.transactions();
  return record.next() ? decode_skip(record.bytes()).value_or(Skip()).txid : TxId{0};
}

std::vector<ExpiredTimer> timers_in(Bytes record) {
  const Expiry expiry = decode_expiry(record).value_or(Expiry());
  std::vector<ExpiredTimer> timers;
  timers.reserve(expiry.timers.size());
  for (const Expiry::Due& due : expiry.timers) timers.push_back({expiry.set, due.key, due.set_by});
  return timers;
}

class LoopLogReader final : public LogReader {
 public:
  LoopLogReader(LogReaderOptions options, JournalUrl journal, std::optional<ReadPlace> after)
      : options_(std::move(options)), journal_(std::move(journal)), place_(after) {}
  ~LoopLogReader() noexcept override {
    if (loop_ == nullptr) return;
    (void)loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
      ahead_ = nullptr;
      return ok();
    });
  }

  Result<void> start() {
    LoopThread::Options loop{.name = "varve-reader", .seams = {}, .tls = options_.tls};
    loop.seams.log = options_.log;
    loop.seams.stores = options_.stores;
    loop.seams.longest_spin = nanoseconds(0);
    ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
    return loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
      FollowFrom from;
      from.txid = std::max(options_.from, TxId{1});
      if (place_) from = {place_->namespace_id, place_->position};
      ahead_ = kj::heap<ConfirmedFrames>(loop_->seams(), journal_, from);
      return ahead_->begin();
    });
  }

  Result<std::vector<LogEntry>> next(std::chrono::milliseconds patience) override;
  std::string token() const override { return place_ ? to_token(*place_) : std::string(); }
  std::vector<TxId> skipped() const override { return skipped_; }

 private:
  std::vector<LogEntry> entries_of(const std::vector<FrameView>& frames);
  void note_skip(TxId txid);

  const LogReaderOptions options_;
  const JournalUrl journal_;
  std::optional<ReadPlace> place_;  // behind the last frame that was given out
  Result<void> level_;  // an error: nothing behind that place can be read (protocol R46)
  // These keep what the caller has: a cursor may own the bytes of its frame.
  std::vector<FrameView> frames_;
  std::vector<TransactionCursor> cursors_;
  RepeatFinder repeats_;
  std::set<TxId> left_out_;  // skipped transactions whose records are still to come
  std::vector<TxId> skipped_;
  std::unique_ptr<LoopThread> loop_;
  kj::Own<ConfirmedFrames> ahead_;  // the loop's
};

Result<std::vector<LogEntry>> LoopLogReader::next(std::chrono::milliseconds patience) {
  skipped_.clear();
  TRY(level_);
  const nanoseconds until = loop_->seams().clock.now() + patience;
  while (true) {
    using Batch = ConfirmedFrames::Batch;
    ASSIGN_OR_RETURN(Batch batch, loop_->ask<Batch>([this, until] {
      return kj::Promise<Result<Batch>>(ahead_->take(until));
    }));
    frames_ = std::move(batch.frames);
    left_out_.insert_range(batch.skipped);
    if (!place_ && !frames_.empty())
      TRY(level_ = check_first_is_kept(options_.from, frames_.front().header->first()));
    for (const FrameView& frame : frames_) TRY(level_ = check_level(*frame.header, frame.body));
    std::vector<LogEntry> entries = entries_of(frames_);
    if (!entries.empty() || !skipped_.empty() || frames_.empty()) return entries;
  }
}

std::vector<LogEntry> LoopLogReader::entries_of(const std::vector<FrameView>& frames) {
  std::vector<LogEntry> entries;
  cursors_.clear();
  for (const FrameView& frame : frames) {
    const FrameHeader& header = *frame.header;
    place_ = {header.namespace_id, header.position()};
    repeats_.begin_frame(header);
    if (const TxId txid = skipped_by(frame); txid.value != 0) note_skip(txid);
    const bool is_expiry = options_.with_expiries && header.frame_kind() == FrameKind::kExpiry;
    if (header.frame_kind() != FrameKind::kData && !is_expiry) continue;
    TransactionCursor one = frame.transactions();
    while (one.next()) {
      if (one.id() && !repeats_.had_effect(*one.id())) continue;
      if (one.txid() < options_.from || left_out_.contains(one.txid())) continue;
      LogEntry entry{one.txid(), Epoch{header.epoch}, header.wall_us, one.bytes(), one.id()};
      entry.submitter = one.submitter();
      if (is_expiry) entry.expired = timers_in(std::exchange(entry.transaction, {}));
      if (!is_expiry || !entry.expired.empty()) entries.push_back(std::move(entry));
    }
    cursors_.push_back(one);
  }
  return entries;
}

void LoopLogReader::note_skip(TxId txid) {
  if (left_out_.erase(txid) > 0 || txid < options_.from) return;
  skipped_.push_back(txid);
  options_.log(LogLevel::kWarning,
               fmt::format("transaction {} was read before, and is skipped now", txid.value));
}

}  // namespace

Result<std::unique_ptr<LogReader>> LogReader::open(LogReaderOptions options) {
  TRY(check_tls("tls", options.tls));
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(options.journal));
  std::optional<ReadPlace> after;
  if (!options.token.empty()) {
    after = parse_token(options.token);
    if (!after)
      return fail(ErrorCode::kInvalidArgument,
                  "LogReaderOptions::token is no text that LogReader::token() gave");
  }
  if (!options.log) options.log = [](LogLevel, std::string_view) {};
  auto reader = std::make_unique<LoopLogReader>(std::move(options), std::move(url), after);
  TRY(reader->start());
  return reader;
}

}  // namespace varve
