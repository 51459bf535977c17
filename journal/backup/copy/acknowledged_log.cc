#include "journal/backup/copy/acknowledged_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"
#include "journal/kinds/directory_kind.h"
#include "journal/kinds/journal_folders.h"
#include "journal/local/directory_follower.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_directory.h"
#include "journal/view/quorum_view.h"
#include "journal/wire/frame_stream.h"

namespace varve {
namespace {

using TailFrames = std::vector<FramePtr>;

// The pauses between the attempts. After the first two, an idle writer in a directory has announced
// its last commit. The third one outlasts a usual failover.
constexpr std::array kTailPauses = {std::chrono::milliseconds(250), std::chrono::milliseconds(1000),
                                    std::chrono::milliseconds(4000)};
constexpr std::size_t kAttemptsWithoutSync = 2;
constexpr std::chrono::seconds kTailTimeout{5};
constexpr TxId kUnknownEnd{UINT64_MAX};
constexpr const char* kNoLeaderHasCommitted =
    "no leader has confirmed them; start a replica or run `varve journal fence --commit`, and "
    "then repeat this command; on a closed journal run `varve journal close` again";

Error may_be_missing(TxId end, TxId bound, const std::string& why) {
  const std::string upto = bound == kUnknownEnd ? "and later" : fmt::format("to {}", bound.value);
  return {ErrorCode::kIo, fmt::format("acknowledged transactions may be missing, txids {} {}: {}",
                                      end.next().value, upto, why)};
}

// A backup or a fetched copy has promised no epoch, and nobody acknowledges anything there. The
// one member of a closed directory stands for no other copy.
bool is_one_of_several(const std::string& configuration, Uuid disk, Epoch promised) {
  const Result<Configuration> known = decode_configuration(as_bytes(configuration));
  return known && promised != Epoch() &&
         (known->members.size() != 1 ||
          (known->members.front().disk != disk && !is_closed(*known)));
}

std::string only_a_copy(const std::string& path, const std::string& configuration) {
  return fmt::format("{} is only one copy of a journal that lives {}; name the journal's address",
                     path, home_text(configuration));
}

bool only_begins_terms(const TailFrames& frames) {
  return std::ranges::all_of(frames, [](const FramePtr& frame) {
    const FrameKind kind = frame->header().frame_kind();
    return kind == FrameKind::kSegmentStart || kind == FrameKind::kEpochStart;
  });
}

// The frames of `committed`, and then those of a tail that continues them.
class SourceWithTail final : public JournalSource {
 public:
  SourceWithTail(kj::Own<JournalSource> committed, TailFrames tail)
      : committed_(kj::mv(committed)), tail_(std::move(tail)) {}

  Uuid namespace_id() const override { return committed_->namespace_id(); }
  std::uint64_t lineage() const override { return committed_->lineage(); }
  const LogStart& start() const override { return committed_->start(); }
  LogPosition end() const override { return tail_.back()->header().position(); }
  TxId highest_txid() const override { return std::max(committed_->highest_txid(), end().txid); }
  Epoch highest_epoch() const override { return committed_->highest_epoch(); }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return Result<kj::Own<FrameReader>>(kj::heap<Reader>(*this, after));
  }
  Configuration configuration() const override { return committed_->configuration(); }
  std::optional<Error> departure() const override { return committed_->departure(); }
  std::optional<Error> lost() const override { return std::nullopt; }
  LocalLog* log() override { return nullptr; }

 private:
  class Reader final : public FrameReader {
   public:
    Reader(SourceWithTail& source, LogPosition after) : source_(source), at_(after) {}
    kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

   private:
    Task<Result<std::vector<FrameView>>> read() {
      std::vector<FrameView> views;
      if (at_.txid < source_.committed_->end().txid) {
        if (reader_.get() == nullptr) {
          CO_ASSIGN_OR_RETURN(reader_, co_await source_.committed_->read_after(at_));
        }
        CO_ASSIGN_OR_RETURN(views, co_await reader_->next());
      } else {
        for (const FramePtr& frame : source_.tail_)
          if (frame->header().last() > at_.txid)
            views.push_back({&frame->header(), frame->body(), frame});
      }
      if (!views.empty()) at_ = views.back().header->position();
      co_return views;
    }

    SourceWithTail& source_;
    LogPosition at_;
    kj::Own<FrameReader> reader_;
  };

  kj::Own<JournalSource> committed_;
  const TailFrames tail_;
};

// Each attempt describes the journal, and learns a txid above which nothing was acknowledged. The
// lowest such bound counts, so a busy writer cannot run away from the search.
class TailSearch {
 public:
  TailSearch(Seams seams, JournalUrl url, WorkWatcher& watcher)
      : seams_(seams), url_(std::move(url)), watcher_(watcher) {}
  ~TailSearch() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Task<Result<AcknowledgedLog>> run() {
    for (std::size_t attempt = 0;; ++attempt) {
      may_sync_ = attempt >= kAttemptsWithoutSync;
      why_ = kNoLeaderHasCommitted;
      CO_TRY(co_await try_once());
      if (is_whole() || is_final_ || attempt == kTailPauses.size()) break;
      co_await seams_.clock.after(kTailPauses.at(attempt));
    }
    AcknowledgedLog log;
    if (!is_whole()) log.shortfall = may_be_missing(source_->end().txid, bound_, why_);
    log.source = kj::mv(source_);
    co_return kj::mv(log);
  }

 private:
  bool is_whole() const { return source_->end().txid >= bound_; }
  void lower_bound_to(TxId txid) { bound_ = std::min(bound_, txid); }

  Task<Result<void>> try_once() {
    const KindTraits traits = kind_of(url_).traits();
    if (traits.has_nodes) return try_nodes();
    if (traits.own_directory) return try_directory();
    return traits.has_files ? try_shared() : try_store();
  }

  Task<Result<void>> describe() {
    CO_ASSIGN_OR_RETURN(source_, co_await kind_of(url_).describe(seams_, url_, watcher_));
    co_return ok();
  }

  // `stays`: no later writer can truncate these frames.
  void take(TailFrames frames, bool stays) {
    if (stays)
      source_ = kj::heap<SourceWithTail>(kj::mv(source_), std::move(frames));
    else if (only_begins_terms(frames))
      lower_bound_to(source_->end().txid);
  }

  // A commit in a store is visible before it is acknowledged (S19).
  Task<Result<void>> try_store() {
    lower_bound_to(TxId());
    return describe();
  }

  // --- Journal nodes ---

  Task<Result<void>> try_nodes() {
    Task<QuorumFindings> asking = survey_quorum(seams_, url_, kTailTimeout);
    const Result<void> described = co_await describe();
    const QuorumFindings findings = co_await std::move(asking);
    if (!described) co_return take_minority(findings, described.error());
    const std::optional<QuorumTail> tail = tail_of(findings);
    if (!tail) {
      why_ =
          "the nodes that know the end of their logs are no majority; see `varve journal status`";
      co_return ok();
    }
    lower_bound_to(tail->end.txid);
    if (is_whole()) co_return ok();
    for (const std::string& node : tail->holders) {
      const Result<TailFrames> frames = co_await read_at_node(node, tail->end);
      why_ = frames ? kNoLeaderHasCommitted : frames.error().text();
      if (!frames) continue;
      take(*frames, tail->stays);
      break;
    }
    co_return ok();
  }

  Task<Result<TailFrames>> read_at_node(std::string node, LogPosition end) {
    const JournalIdentity journal{url_.name, source_->namespace_id(), source_->lineage()};
    const std::vector<LogPosition> after(1, source_->end());
    CO_ASSIGN_OR_RETURN(
        auto stream, co_await FrameStream::open(seams_, node, journal, after, end, kTailTimeout));
    TailFrames frames;
    while (stream->position().txid < end.txid) {
      CO_ASSIGN_OR_RETURN(const TailFrames more, co_await stream->next());
      frames.insert(frames.end(), more.begin(), more.end());
    }
    if (stream->position() != end) co_return fail(other_history(end, stream->position().digest));
    co_return frames;
  }

  // Without a majority, the frames that some node knows to be committed are still worth a copy.
  Result<void> take_minority(const QuorumFindings& findings, const Error& why) {
    const Result<RemoteLog> log = log_of_copies(seams_, findings, url_.name);
    if (why.code() != ErrorCode::kIo || !log) return fail(why);
    DescribedJournal::Facts facts{.journal = log->journal,
                                  .committed = log->committed(),
                                  .highest_txid = kUnknownEnd,
                                  .highest_epoch = findings.end.epoch};
    for (const NodeFinding& node : findings.nodes)
      if (node.state && node.state->start.position == log->start()) facts.start = node.state->start;
    facts.read_after = [copies = *log](LogPosition after) {
      return Result<kj::Own<FrameReader>>(copies.read(copies, after.txid.next()));
    };
    source_ = kj::heap<DescribedJournal>(std::move(facts));
    why_ = why.text();
    is_final_ = true;  // describe() has waited already
    return ok();
  }

  // --- Directories ---

  // The next open keeps each durable frame of the only copy.
  Task<Result<void>> try_directory() {
    FollowFrom written;
    written.txid.reset();
    written.also_uncommitted = true;
    DirectoryFollower files(seams_, url_.path, written);
    const Result<JournalStatus> status = co_await files.begin();
    CO_TRY(co_await describe());
    if (!status) co_return fail(status.error());
    CO_ASSIGN_OR_RETURN(const std::string members, co_await files.newest_configuration(*status));
    const SlotState& slots = files.slots();
    const bool is_copy = is_one_of_several(members, slots.disk_id, slots.promised);
    is_final_ = is_copy || slots.tail_unknown;
    if (is_final_) {
      why_ = is_copy ? only_a_copy(url_.path, members) : url_.path + " has lost the end of its log";
      co_return ok();
    }
    lower_bound_to(status->last);
    if (is_whole() || !may_sync_) co_return ok();
    const Result<TailFrames> frames = co_await read_and_sync(url_.path);
    if (frames) take(*frames, true);
    if (!frames) why_ = frames.error().text();
    co_return ok();
  }

  // A frame stays when it is durable before a higher epoch exists. The writer makes the same check.
  Task<Result<void>> try_shared() {
    CO_TRY(co_await describe());
    lower_bound_to(source_->highest_txid());
    if (is_whole() || !may_sync_) co_return ok();
    const Epoch epoch = source_->highest_epoch();
    const JournalFolders folders{.home = url_.path};
    const Result<TailFrames> frames = co_await read_and_sync(folders.log_of(epoch));
    if (!frames) {
      why_ = fmt::format("{}; {}", frames.error().text(), kNoLeaderHasCommitted);
      co_return ok();
    }
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams_, url_.path));
    CO_ASSIGN_OR_RETURN(const auto newer, co_await shared->epochs().newer_than(epoch));
    take(*frames, !newer);
    co_return ok();
  }

  // Returns the tail of the log in `path`, which is then durable.
  Task<Result<TailFrames>> read_and_sync(std::string path) {
    TxId at = source_->end().txid;
    DirectoryFollower reader(seams_, path, source_->namespace_id(), at, bound_);
    CO_TRY(co_await reader.begin());
    TailFrames frames;
    for (; at < bound_; at = frames.back()->header().last()) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader.next());
      for (const FrameView& view : views) frames.push_back(aligned_frame(view));
    }
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams_.disk.open_directory(path));
    CO_ASSIGN_OR_RETURN(const auto names, co_await directory->list());
    const DirectorySurvey found = survey(names);
    const OpenMode to_read;
    for (const SegmentName& segment : found.segments) {
      if (segment.last) continue;
      CO_ASSIGN_OR_RETURN(auto file, co_await directory->open(file_name(segment), to_read));
      CO_TRY(co_await file->sync());
    }
    CO_TRY(co_await directory->sync());
    co_return frames;
  }

  Seams seams_;
  const JournalUrl url_;
  WorkWatcher& watcher_;
  kj::Own<JournalSource> source_;
  TxId bound_ = kUnknownEnd;
  std::string why_;        // the source ends below the bound
  bool may_sync_ = false;  // a live writer has had the time to announce the tail itself
  bool is_final_ = false;  // another attempt would not help
};

}  // namespace

Task<Result<AcknowledgedLog>> describe_acknowledged(Seams seams, JournalUrl url,
                                                    WorkWatcher& watcher) {
  TailSearch search(seams, std::move(url), watcher);
  co_return co_await search.run();
}

std::optional<Error> shortfall_of(const LocalLog& log, const std::string& path) {
  const std::string& members = log.configuration().bytes;
  if (!is_one_of_several(members, log.disk_id(), log.promised())) return std::nullopt;
  return may_be_missing(log.end().txid, kUnknownEnd, only_a_copy(path, members));
}

}  // namespace varve
