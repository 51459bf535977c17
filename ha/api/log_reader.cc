// The public library's LogReader.
#include "varve/log_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "base/digest.h"
#include "base/real/loop_thread.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "base/uuid.h"
#include "editlog/format/log_level.h"
#include "ha/api/options.h"
#include "journal/kinds/journal_kind.h"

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

// Reads one batch of frames ahead. A read is never given up when the patience of its caller ends.
//
// Threads: the event loop's.
class ReadAhead {
 public:
  ReadAhead(Seams seams, kj::Own<JournalFollower> follower)
      : clock_(seams.clock), follower_(kj::mv(follower)) {}
  ~ReadAhead() noexcept(false) {}

  Task<Result<void>> begin() {
    CO_TRY(co_await follower_->begin());
    tasks_.add(read());
    co_return ok();
  }
  // No frames when none come until then.
  Task<Result<std::vector<FrameView>>> take(nanoseconds until) {
    while (!got_) {
      const nanoseconds now = clock_.now();
      if (now >= until) co_return std::vector<FrameView>();
      co_await arrived_.wait().exclusiveJoin(clock_.after(until - now));
    }
    auto frames = std::move(*got_);
    got_.reset();
    tasks_.add(read());
    co_return std::move(frames);
  }

 private:
  Task<void> read() {
    got_ = co_await follower_->next();
    arrived_.raise();
  }

  Clock& clock_;
  kj::Own<JournalFollower> follower_;
  std::optional<Result<std::vector<FrameView>>> got_;
  Signal arrived_;
  Tasks tasks_;  // destroyed first
};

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
      const Seams seams = loop_->seams();
      FollowFrom from;
      if (place_) from = {place_->namespace_id, place_->position};
      ahead_ = kj::heap<ReadAhead>(seams, kind_of(journal_).follow(seams, journal_, from));
      return ahead_->begin();
    });
  }

  Result<std::vector<LogEntry>> next(std::chrono::milliseconds patience) override;
  std::string token() const override { return place_ ? to_token(*place_) : std::string(); }

 private:
  std::vector<LogEntry> entries_of(const std::vector<FrameView>& frames);

  const LogReaderOptions options_;
  const JournalUrl journal_;
  std::optional<ReadPlace> place_;  // behind the last frame that was given out
  Result<void> level_;  // an error: nothing behind that place can be read (protocol R46)
  // These keep what the caller has: a cursor may own the bytes of its frame.
  std::vector<FrameView> frames_;
  std::vector<TransactionCursor> cursors_;
  std::unique_ptr<LoopThread> loop_;
  kj::Own<ReadAhead> ahead_;  // the loop's
};

Result<std::vector<LogEntry>> LoopLogReader::next(std::chrono::milliseconds patience) {
  TRY(level_);
  const nanoseconds until = loop_->seams().clock.now() + patience;
  while (true) {
    ASSIGN_OR_RETURN(frames_, loop_->ask<std::vector<FrameView>>([this, until] {
      return kj::Promise<Result<std::vector<FrameView>>>(ahead_->take(until));
    }));
    for (const FrameView& frame : frames_) TRY(level_ = check_level(*frame.header, frame.body));
    std::vector<LogEntry> entries = entries_of(frames_);
    if (!entries.empty() || frames_.empty()) return entries;
  }
}

std::vector<LogEntry> LoopLogReader::entries_of(const std::vector<FrameView>& frames) {
  std::vector<LogEntry> entries;
  cursors_.clear();
  for (const FrameView& frame : frames) {
    const FrameHeader& header = *frame.header;
    place_ = {header.namespace_id, header.position()};
    if (header.frame_kind() != FrameKind::kData) continue;
    TransactionCursor transactions = frame.transactions();
    while (transactions.next())
      if (transactions.txid() >= options_.from)
        entries.push_back(
            {transactions.txid(), Epoch{header.epoch}, header.wall_us, transactions.bytes()});
    cursors_.push_back(transactions);
  }
  return entries;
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
