#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/uuid.h"
#include "journal/admin/quorum_format.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/copy/image_transfer.h"
#include "journal/backup/move/journal_target.h"
#include "journal/directory_member.h"
#include "journal/log_membership.h"
#include "journal/wire/append_client.h"
#include "journal/wire/image_client.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

// No resource manager can write to these copies while they are filled: the configuration at their
// start is the source's and names none of them, so no candidate finds a majority before the last
// frames are there.
class QuorumTarget final : public JournalTarget {
 public:
  QuorumTarget(Seams seams, JournalIdentity journal, CopiedHistory history,
               std::vector<HostedCopy> copies, std::chrono::nanoseconds patience)
      : seams_(seams),
        journal_(std::move(journal)),
        history_(std::move(history)),
        copies_(std::move(copies)),
        patience_(patience) {
    for (const HostedCopy& copy : copies_)
      members_.push_back(Member{copy.state.disk, copy.address, MemberRole::kVoter});
  }
  ~QuorumTarget() noexcept(false) override {}

  // Sends the image before the source is fenced (B13). A node with frames from an earlier run, or
  // from the time when it was a member, may refuse it until it knows that its txid is committed.
  Task<Result<void>> prepare(WorkWatcher& watcher) {
    if (is_home()) co_return ok();
    CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> image, co_await image_to_bring(history_));
    if (!image) co_return ok();
    watcher.step(
        fmt::format("sending an image to the nodes: txid {}", image->position().txid.value));
    for (const HostedCopy& copy : copies_) {
      const Result<void> sent = co_await send_image(*image, copy.address);
      if (!sent && sent.error().code() != ErrorCode::kBusy) co_return sent;
      if (!sent) owes_image_ = true;
    }
    co_return ok();
  }

  const std::vector<Member>& members() const override { return members_; }
  Epoch highest_epoch() const override {
    Epoch highest;
    for (const HostedCopy& copy : copies_)
      highest = std::max({highest, copy.state.promised, copy.state.end().epoch});
    return highest;
  }
  // All copies had the move's last frames when one copy knows that they are committed, or goes on
  // behind them in a later term. A copy may also be longer because of a term before the move; then
  // it ends in an older epoch.
  bool has_arrived(const MoveEnd& move) const override {
    return std::ranges::any_of(copies_, [&](const HostedCopy& copy) {
      const LogPosition end = copy.state.end();
      return copy.state.committed.txid >= move.last.txid ||
             (end.txid > move.last.txid && end.epoch > move.last.epoch);
    });
  }
  bool is_in_use(const MoveEnd& move) const override { return is_home() || has_arrived(move); }
  kj::Promise<Result<LogPosition>> begin(Epoch epoch, Uuid writer,
                                         LogPosition source_end) override {
    wire::OpenAppend open;
    open.epoch = epoch;
    open.writer = writer;
    open.writer_name = "the move of the journal";
    for (HostedCopy& copy : copies_) {
      CO_ASSIGN_OR_RETURN(
          kj::Own<AppendClient> client,
          co_await AppendClient::open(seams_, copy.address, journal_, open, patience_));
      // Only an append fences a node. Until then a replica could lead here, if an earlier run had
      // sent its last frames.
      CO_TRY(co_await client->append(copy.state.committed, {}, copy.state.committed.txid));
      kj::Own<NodeConnection> asking;
      CO_ASSIGN_OR_RETURN(
          copy.state, co_await ask_for_state(seams_, copy.address, journal_, asking, patience_));
      if (copy.state.committed.txid < history_.start.position.txid) {
        CO_TRY(co_await client->restart(history_.start));
        copy.state.committed = history_.start.position;
      }
      if (clients_.empty() || copy.state.committed.txid < at_.txid) at_ = copy.state.committed;
      clients_.push_back(kj::mv(client));
    }
    if (at_.txid == source_end.txid && at_.digest != source_end.digest)
      co_return fail(
          ErrorCode::kExists,
          fmt::format(
              "the destination's txid {} is not the source's: they are of different histories",
              source_end.txid.value));
    co_return at_;
  }
  Task<Result<void>> append(std::vector<FramePtr> frames) override {
    const LogPosition end = frames.back()->header().position();
    CO_TRY(co_await send(at_, std::move(frames), end.txid));
    at_ = end;
    co_return ok();
  }

  Task<Result<void>> finish(std::vector<FramePtr> frames) override {
    if (owes_image_) CO_TRY(co_await send_owed_image());
    const LogPosition end = frames.back()->header().position();
    CO_TRY(co_await send(at_, std::move(frames), at_.txid));
    at_ = end;
    const Result<void> told = co_await send(at_, {}, at_.txid);
    // All copies have the frames, so a replica that has waited may lead already.
    co_return !told && told.error().code() == ErrorCode::kFenced ? ok() : told;
  }

  kj::Promise<Result<void>> close() override { return Result<void>(); }
  LocalLog* log() override { return nullptr; }

 private:
  // A node may have missed that the journal has left, so only the newest configuration counts.
  bool is_home() const {
    const auto txid = [](const HostedCopy& copy) { return copy.state.configuration.txid; };
    const wire::CopyState& newest = std::ranges::max_element(copies_, {}, txid)->state;
    const auto configuration = decode_configuration(as_bytes(newest.configuration.bytes));
    return configuration && !gone_to(*configuration) &&
           names_disk(newest.configuration.bytes, newest.disk) &&
           newest.configuration.txid <= newest.committed.txid;
  }

  Task<Result<void>> send_image(const SourceImage& image, std::string node) {
    wire::OpenWriteImage request;
    request.position = image.position();
    request.bytes = image.reader->file_bytes();
    const Result<void> sent =
        co_await upload_image(seams_, node, journal_, request, *image.file, {}, patience_);
    co_return !sent && sent.error().code() == ErrorCode::kExists ? ok() : sent;
  }

  Task<Result<void>> send_owed_image() {
    CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> image, co_await image_to_bring(history_));
    if (!image) co_return ok();
    for (const HostedCopy& copy : copies_) CO_TRY(co_await send_image(*image, copy.address));
    co_return ok();
  }

  // To all copies at once.
  Task<Result<void>> send(LogPosition prev, std::vector<FramePtr> frames, TxId committed) {
    kj::Vector<kj::Promise<Result<void>>> sending;
    for (auto& client : clients_) sending.add(client->append(prev, frames, committed));
    kj::Promise<kj::Array<Result<void>>> all = kj::joinPromises(sending.releaseAsArray());
    const kj::Array<Result<void>> sent = co_await kj::mv(all);
    for (const Result<void>& one : sent)
      if (!one) co_return fail(one.error());
    co_return ok();
  }

  Seams seams_;
  JournalIdentity journal_;
  CopiedHistory history_;
  bool owes_image_ = false;
  std::vector<HostedCopy> copies_;
  std::chrono::nanoseconds patience_;
  std::vector<Member> members_;
  std::vector<kj::Own<AppendClient>> clients_;
  LogPosition at_;
};

}  // namespace

Task<Result<kj::Own<JournalTarget>>> open_quorum_target(Seams seams, JournalUrl url,
                                                        CopiedHistory history,
                                                        std::chrono::nanoseconds patience,
                                                        WorkWatcher& watcher) {
  wire::CopyState like;
  like.namespace_id = history.namespace_id;
  like.lineage = history.lineage;
  like.start = history.start;
  JournalIdentity journal;
  journal.name = url.name;
  journal.namespace_id = history.namespace_id;
  journal.lineage = history.lineage;
  CO_ASSIGN_OR_RETURN(
      std::vector<HostedCopy> copies,
      co_await format_copies(seams, std::move(url), std::move(like), patience, watcher));
  auto target = kj::heap<QuorumTarget>(seams, journal, history, std::move(copies), patience);
  CO_TRY(co_await target->prepare(watcher));
  co_return kj::Own<JournalTarget>(kj::mv(target));
}

Task<Result<Vacancy>> look_at_quorum_target(Seams seams, JournalUrl url) {
  const QuorumFindings findings = co_await survey_quorum(seams, url, std::chrono::seconds(5));
  Vacancy vacancy;
  if (const NodeFinding* best = findings.best()) {
    const wire::CopyState& copy = *best->state;
    if (!std::ranges::all_of(findings.configuration.members, is_directory))
      co_return fail(ErrorCode::kExists,
                     fmt::format("{} holds a journal {} of namespace {}; choose another name",
                                 best->address, url.name, to_hex(copy.namespace_id)));
    vacancy.unfinished = CopiedHistory{copy.namespace_id, copy.lineage, copy.start};
  }
  for (const NodeFinding& node : findings.nodes)
    if (!node.answers) co_return fail(ErrorCode::kIo, "every node must answer: " + node.problem);
  co_return vacancy;
}

}  // namespace varve
