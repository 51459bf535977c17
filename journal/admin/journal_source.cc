#include "journal/admin/journal_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/result.h"
#include "journal/admin/quorum_survey.h"
#include "journal/directory_member.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kTryAgain = std::chrono::milliseconds(20);

class QuorumSource final : public JournalSource {
 public:
  QuorumSource(Seams seams, kj::Own<QuorumJournal> journal, LogStart start,
               const QuorumFindings& findings)
      : seams_(seams),
        journal_(kj::mv(journal)),
        start_(std::move(start)),
        committed_(findings.committed),
        found_(findings.configuration) {
    // A longer log of an older epoch does not count, because its tail will be cut off (R11).
    std::pair<Epoch, TxId> end;
    for (const NodeFinding& node : findings.nodes) {
      if (!node.state) continue;
      highest_ = std::max(highest_, node.state->promised);
      end = std::max(end, {node.state->end().epoch, node.state->end().txid});
    }
    highest_txid_ = end.second;
    journal_->members().note_committed(committed_.txid);
  }
  ~QuorumSource() noexcept(false) override {}

  // When it resolves, everything that was acknowledged is committed.
  Task<Result<void>> reign(ReignFor reign) {
    WriterClaim claim{std::move(reign.name), std::move(reign.host), SchemaInfo()};
    claim.is_command = true;
    CO_ASSIGN_OR_RETURN(writer_, co_await journal_->become_writer(std::move(claim)));
    committed_ = writer_->committed();
    highest_ = std::max(highest_, writer_->epoch());
    over_ = writer_->when_over()
                .then([this](Error&& error) { lost_ = std::move(error); })
                .eagerlyEvaluate(nullptr);
    co_return ok();
  }

  Uuid namespace_id() const override { return journal_->namespace_id(); }
  std::uint64_t lineage() const override { return journal_->lineage(); }
  const LogStart& start() const override { return start_; }
  LogPosition end() const override { return committed_; }
  TxId highest_txid() const override { return std::max(highest_txid_, committed_.txid); }
  Epoch highest_epoch() const override { return std::max(highest_, committed_.epoch); }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return journal_->read_after(after);
  }
  Configuration configuration() const override { return found_; }
  std::optional<Error> departure() const override {
    if (is_closed(found_)) return std::nullopt;  // no other location gets later transactions
    return objection_to_home(journal_->members().journal().name, found_);
  }
  std::optional<Error> lost() const override { return lost_; }
  kj::Promise<Result<void>> record_departure(std::string address) override {
    return add_departure(std::move(address));
  }
  LocalLog* log() override { return nullptr; }

 private:
  // The directory becomes a learner, with another identity than its copy has: the copy must not
  // take itself for a member before the move's last frames say so.
  Task<Result<void>> add_departure(std::string address) {
    QuorumWriter& writer = *journal_->writer();
    found_ = writer.configuration();
    if (gone_to(writer.configuration()) == address) co_return ok();
    wire::AddMember home;
    home.disk = seams_.random.uuid();
    home.address = std::move(address);
    wire::ChangeRequest request;
    request.change = std::move(home);
    request.force = true;  // the voters stay the same
    while (true) {
      auto left = co_await writer.change(request);
      if (left) break;
      if (left.error().code() != ErrorCode::kBusy || lost_)
        co_return fail(left.error().within("closing the quorum"));
      co_await seams_.clock.after(kTryAgain);  // another change is being committed
    }
    committed_ = writer_->committed();
    co_return ok();
  }

  Seams seams_;
  kj::Own<QuorumJournal> journal_;
  LogStart start_;
  LogPosition committed_;
  Configuration found_;
  Epoch highest_;
  TxId highest_txid_;
  std::optional<Error> lost_;
  kj::Own<JournalWriter> writer_;
  kj::Promise<void> over_ = nullptr;  // destroyed first
};

// The copy with the lowest start: it may still hold what others have purged. A copy that was away
// counts only if its frames reach those of a later copy, because a reader cannot cross the gap.
const wire::CopyState* oldest_copy(const QuorumFindings& findings) {
  std::vector<const wire::CopyState*> copies;
  for (const NodeFinding& node : findings.nodes)
    if (node.state) copies.push_back(&*node.state);
  std::ranges::stable_sort(copies, std::ranges::greater(),
                           [](const wire::CopyState* copy) { return copy->committed.txid; });
  const wire::CopyState* oldest = copies.empty() ? nullptr : copies.front();
  for (const wire::CopyState* copy : copies) {
    const TxId start = oldest->start.position.txid;
    if (copy->start.position.txid < start && copy->end().txid >= start) oldest = copy;
  }
  return oldest;
}

}  // namespace

std::string fenced_text(const JournalSource& source) {
  return fmt::format(
      "the source is fenced: epoch {} is taken, no older writer continues; it ends at txid {}",
      source.highest_epoch().value, source.end().txid.value);
}

Task<Result<kj::Own<JournalSource>>> open_quorum_source(Seams seams, JournalUrl url,
                                                        QuorumOptions options,
                                                        std::optional<ReignFor> reign,
                                                        WorkWatcher& watcher) {
  const QuorumFindings findings =
      co_await survey_quorum(seams, url, options.candidacy.node_patience);
  const std::string& goes_to = options.candidacy.moves_to;
  const auto gone = gone_to(findings.configuration);
  if (!goes_to.empty() && gone && *gone != goes_to)
    co_return fail(*objection_to_home(findings.journal, findings.configuration));
  if (findings.ambiguity) co_return fail(*findings.ambiguity);
  url.namespace_id = findings.namespace_id;
  std::vector<std::string> known = findings.addresses();
  if (!known.empty()) url.hosts = std::move(known);
  CO_ASSIGN_OR_RETURN(kj::Own<QuorumJournal> journal,
                      co_await QuorumJournal::open(seams, std::move(url), options));
  const wire::CopyState* oldest = oldest_copy(findings);
  if (oldest == nullptr) co_return fail(ErrorCode::kIo, "no node that holds a copy answers");
  auto source = kj::heap<QuorumSource>(seams, kj::mv(journal), oldest->start, findings);
  if (reign) {
    auto reigns = co_await source->reign(*std::move(reign));
    if (!reigns) co_return fail(reigns.error().within("fencing the source"));
    watcher.step(fenced_text(*source));
  }
  co_return kj::Own<JournalSource>(kj::mv(source));
}

}  // namespace varve
