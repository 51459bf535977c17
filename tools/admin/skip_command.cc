#include "tools/admin/skip_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "base/real/host_name.h"
#include "base/result.h"
#include "journal/admin/reign_transfer.h"
#include "journal/cursor.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/lease_times.h"
#include "journal/member_addresses.h"
#include "library/state/apply/later_records.h"
#include "tools/view/frame_printer.h"

namespace varve {
namespace {

// A replica that fails at the transaction has the reign for a moment.
constexpr std::chrono::seconds kWriterTimeout{3};

class SkipRun {
 public:
  SkipRun(JournalConsole& console, JournalUrl url, SkipOptions options)
      : console_(console), url_(std::move(url)), options_(std::move(options)) {
    // The program's next start makes its own segments.
    engine_.segment_bytes_max = 1u << 20;
    engine_.prepared_segments = 1;
    engine_.disk_reserve_bytes = 0;
  }

  Task<Result<void>> run() {
    const JournalKind& kind = kind_of(url_);
    // Opening would make a journal that does not exist.
    CO_TRY(co_await kind.describe(console_.seams(), url_, console_));
    CO_ASSIGN_OR_RETURN(opened_,
                        co_await kind.open(console_.seams(), url_, engine_, options_.images));
    Result<void> skipped = co_await skip();
    Result<void> written;
    if (writer_.get() != nullptr) written = co_await writer_->close();
    const Result<void> closed = co_await opened_.journal->close();
    if (!skipped) co_return skipped;
    // The records are committed, and a replica may lead as soon as it has read them.
    if (!written && written.error().code() != ErrorCode::kFenced) co_return written;
    co_return closed;
  }

 private:
  struct Found {
    FrameView segment_start;
    FrameView frame;
  };

  Task<Result<void>> skip() {
    CO_TRY(co_await read_log());
    if (options_.txids.empty()) co_return ok();
    // A purged transaction may have been skipped, so nobody can be said to have applied it.
    if (*options_.txids.begin() <= opened_.journal->start().txid)
      CO_TRY(check_found(*options_.txids.begin()));
    CO_TRY(co_await check_replicas());
    // The writer may have died before anybody heard of the commit.
    if (*options_.txids.rbegin() > read_.txid) {
      CO_TRY(co_await become_writer());
      CO_TRY(co_await read_log());
      if (options_.txids.empty()) co_return ok();
    }
    for (const TxId txid : options_.txids) CO_TRY(check_found(txid));
    CO_TRY(co_await check_images());
    CO_TRY(check_log());
    print_transactions();
    if (options_.typed) {
      console_.step("Their effects are lost, also if a client was told that they are durable.");
      console_.step("Type \"skip\" to continue:");
      if (options_.typed() != "skip")
        co_return fail(ErrorCode::kRefused, "nothing was skipped: type \"skip\", or use --yes");
      if (writer_.get() == nullptr) CO_TRY(co_await check_replicas());
    }
    CO_TRY(co_await become_writer());
    // The proof may be in the last frames, whose commit only a new writer shows.
    CO_TRY(co_await read_log());
    CO_TRY(check_log());
    for (const TxId txid : options_.txids) CO_TRY(co_await record(txid));
    if (kind_of(url_).traits().has_nodes) co_await make_commit_durable();
    co_return ok();
  }

  // A node that restarts knows a commit only from a later frame. No replica would write that one,
  // because it leads only after it has read the skip (R87).
  Task<void> make_commit_durable() {
    const std::vector<std::string> nodes = member_addresses(opened_.journal->configuration());
    const JournalIdentity journal{url_.name, opened_.journal->namespace_id(),
                                  opened_.journal->lineage()};
    for (const std::string& node : nodes) {
      const Result<void> committed =
          co_await commit_test_record(console_.seams(), journal, node, kWriterTimeout);
      if (committed) co_return;
    }
    console_.note("if all nodes restart before a replica leads, run this command again");
  }

  // Goes on to the end of what is known to be committed. A purged transaction is in an image, so
  // it cannot be skipped, and the search goes on at the new start of the log.
  Task<Result<void>> read_log() {
    if (read_.txid.value == 0) read_ = opened_.journal->start();
    while (true) {
      const Result<void> read = co_await read_on();
      if (read) co_return ok();
      const Error& why = read.error();
      const bool overtaken = co_await is_overtaken(*opened_.journal, read_.txid, why);
      if (!overtaken) co_return read;
      read_ = opened_.journal->start();
    }
  }

  Task<Result<void>> read_on() {
    CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await opened_.journal->read_after(read_));
    while (true) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
      if (frames.empty()) co_return ok();
      for (const FrameView& frame : frames) take(frame);
    }
  }

  void take(const FrameView& frame) {
    const FrameHeader& header = *frame.header;
    read_ = header.position();
    later_.note(frame);
    if (header.frame_kind() == FrameKind::kSegmentStart) segment_start_ = frame;
    for (auto txid = options_.txids.lower_bound(header.first());
         txid != options_.txids.end() && *txid <= header.last(); ++txid)
      found_[*txid] = {segment_start_, frame};
    TransactionCursor record = frame.transactions();
    if (header.frame_kind() != FrameKind::kSkip || !record.next()) return;
    const TxId skipped = decode_skip(record.bytes()).value_or(Skip()).txid;
    if (options_.txids.erase(skipped) > 0)
      console_.step(fmt::format("transaction {} is skipped already, by transaction {}",
                                skipped.value, header.first_txid));
  }

  Result<void> check_found(TxId txid) const {
    const auto found = found_.find(txid);
    if (found == found_.end())
      return fail(
          ErrorCode::kNotFound,
          fmt::format("the log has the transactions {} to {}, and not {}",
                      opened_.journal->start().txid.next().value, read_.txid.value, txid.value));
    const FrameKind kind = found->second.frame.header->frame_kind();
    if (changes_state(kind)) return ok();
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("transaction {} is a record of Varve's own, which no program applies",
                            txid.value));
  }

  Result<void> check_log() const {
    for (const TxId txid : options_.txids)
      if (!options_.force && later_.was_applied(txid, Epoch{found_.at(txid).frame.header->epoch}))
        return fail(ErrorCode::kRefused,
                    fmt::format("nothing was skipped: the log shows that a leader has applied "
                                "transaction {}, so its submitter may have heard of a success; "
                                "start the build that has applied it, which loses nothing, or add "
                                "--force to lose its effect",
                                txid.value));
    return ok();
  }

  Task<Result<void>> check_replicas() {
    if (!replicas_meet_at(url_)) co_return ok();
    Clock& clock = console_.seams().clock;
    kj::Own<ReplicaSurvey> watch = survey_replicas(console_.seams(), url_);
    while (!watch->has_heard_all()) co_await watch->when_changed();
    // A node that has just started assumes a writer for one election timeout.
    const std::chrono::nanoseconds until =
        clock.now() + kWriterTimeout + lease_of(watch->findings().configuration);
    while (true) {
      const ReplicaFindings findings = watch->findings();
      CO_TRY(check_nobody_has_applied(findings));
      if (findings.leader() == nullptr && findings.why_nobody_leads().code() != ErrorCode::kBusy)
        co_return ok();
      if (clock.now() >= until)
        co_return fail(ErrorCode::kBusy,
                       "nothing was skipped: a writer is alive, so it has applied the whole log");
      co_await watch->when_changed().exclusiveJoin(clock.after(until - clock.now()));
    }
  }

  Result<void> check_nobody_has_applied(const ReplicaFindings& findings) const {
    const TxId first = *options_.txids.begin();
    for (const FoundReplica& replica : findings.replicas)
      if (replica.info.applied >= first)
        return fail(ErrorCode::kRefused,
                    fmt::format("nothing was skipped: {} has applied transaction {}; run its "
                                "program everywhere",
                                replica.info.name, first.value));
    for (const wire::ReplicaInfo& away : findings.gone)
      if (away.applied >= first && !options_.force)
        return fail(
            ErrorCode::kRefused,
            fmt::format("nothing was skipped: {}, which is unreachable, has applied transaction "
                        "{}; start it, or add --force",
                        away.name, first.value));
    return ok();
  }

  // The replicas make their state anew, from an image below the transaction.
  Task<Result<void>> check_images() {
    CO_ASSIGN_OR_RETURN(std::vector<ImageInfo> images, co_await opened_.images->held_elsewhere());
    CO_TRY(co_await opened_.images->refresh());
    for (const ImageInfo& own : opened_.images->images())
      if (!own.is_bad()) images.push_back(own);
    const TxId first = *options_.txids.begin();
    const TxId start = opened_.journal->start().txid;
    bool has_base = start.value == 0;
    for (const ImageInfo& image : images) {
      if (image.txid >= first)
        co_return fail(ErrorCode::kRefused,
                       fmt::format("nothing was skipped: transaction {} was applied, and is in the "
                                   "image of txid {}",
                                   first.value, image.txid.value));
      has_base = has_base || image.txid >= start;
    }
    if (has_base) co_return ok();
    co_return fail(ErrorCode::kRefused,
                   fmt::format("nothing was skipped: the log begins after txid {}, and no image "
                               "was found from which a replica could continue; name the program's "
                               "images with --images",
                               start.value));
  }

  void print_transactions() {
    ViewOptions view = console_.options();
    FramePrinter printer(view, console_.out());
    for (const TxId txid : options_.txids) {
      const Found& found = found_.at(txid);
      view.from = view.to = txid;
      // Without a schema it prints bytes.
      if (found.segment_start.header != nullptr)
        static_cast<void>(printer.begin_segment(found.segment_start));
      printer.print(found.frame);
      if (found.frame.header->frame_kind() == FrameKind::kExpiry)
        console_.note("a skip removes each timer of this expiry, and does not call its function");
    }
  }

  Task<Result<void>> become_writer() {
    if (writer_.get() != nullptr) co_return ok();
    WriterClaim claim;
    claim.name = "varve ha skip";
    claim.host = host_name();
    claim.is_command = true;
    CO_ASSIGN_OR_RETURN(writer_, co_await opened_.journal->become_writer(std::move(claim)));
    co_return ok();
  }

  Task<Result<void>> record(TxId txid) {
    std::string body = encode(Skip{txid, fmt::format("`varve ha skip` on {}", host_name())});
    CO_ASSIGN_OR_RETURN(const FramePtr frame,
                        co_await writer_->append_control(FrameKind::kSkip, std::move(body)));
    console_.step(fmt::format(
        "transaction {} is skipped, so its effect is lost; the log records the skip at txid {}",
        txid.value, frame->header().first_txid));
    co_return ok();
  }

  JournalConsole& console_;
  const JournalUrl url_;
  SkipOptions options_;
  Options engine_;
  OpenedJournal opened_;
  kj::Own<JournalWriter> writer_;  // destroyed before the journal
  LogPosition read_;
  LaterRecords later_;
  FrameView segment_start_;
  std::map<TxId, Found> found_;
};

}  // namespace

Task<Result<void>> ha_skip(JournalConsole& console, JournalUrl journal, SkipOptions options) {
  SkipRun skip(console, std::move(journal), std::move(options));
  co_return co_await skip.run();
}

}  // namespace varve
