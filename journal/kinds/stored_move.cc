#include "journal/kinds/stored_move.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/uuid.h"
#include "journal/directory_member.h"
#include "journal/kinds/stored_intake.h"
#include "journal/kinds/stored_view.h"
#include "journal/stored/stored_journal.h"

namespace varve {
namespace {

bool names_store(const Configuration& configuration, const StoredLog& log) {
  return std::ranges::count(configuration.members, log.version().store_id, &Member::disk) > 0;
}

class LeavingStore final : public StoredSource {
 public:
  explicit LeavingStore(const std::shared_ptr<StoredJournal>& journal)
      : StoredSource({journal, &journal->log()}), journal_(*journal) {}

  Task<Result<void>> reign(ReignFor reign) {
    WriterClaim claim;
    claim.name = std::move(reign.name);
    claim.host = std::move(reign.host);
    CO_ASSIGN_OR_RETURN(writer_, co_await journal_.become_writer(std::move(claim)));
    co_return ok();
  }
  kj::Promise<Result<void>> leave_for(std::string address) override {
    return leave(std::move(address));
  }

 private:
  // The record is committed only if no other writer has come, and none can come behind it.
  Task<Result<void>> leave(std::string address) {
    Configuration left = configuration();
    if (gone_to(left) == address) co_return ok();
    left.txid = writer_->end().txid.next();
    left.members.push_back({journal_.log().seams().random.uuid(), address, MemberRole::kLearner});
    const auto record = co_await writer_->append_control(FrameKind::kConfiguration, encode(left));
    if (!record) co_return fail(record.error().within("closing the source"));
    co_return co_await writer_->close();
  }

  StoredJournal& journal_;
  kj::Own<JournalWriter> writer_;
};

class StoredTarget final : public JournalTarget {
 public:
  StoredTarget(kj::Own<StoredIntake> intake, const StoreAddress& address)
      : intake_(kj::mv(intake)),
        members_{{intake_->log().version().store_id, to_string(address), MemberRole::kVoter}} {}

  // Brings the image, before the source is fenced.
  Task<Result<void>> prepare(const CopiedHistory& history, WorkWatcher& watcher) {
    if (is_home()) co_return ok();
    CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> image, co_await image_to_bring(history));
    if (image) {
      watcher.step(fmt::format("copying the image of txid {}", image->position().txid.value));
      CO_TRY(co_await intake_->put_image(*image));
    }
    if (intake_->log().tip().txid < history.start.position.txid)
      CO_TRY(co_await intake_->keeper().restart(history.start));
    co_return ok();
  }

  const std::vector<Member>& members() const override { return members_; }
  Epoch highest_epoch() const override { return intake_->highest_epoch(); }
  bool finished(const LogPosition& source_end) const override {
    return names_store(newest(), intake_->log()) && newest().txid > source_end.txid;
  }
  kj::Promise<Result<LogPosition>> begin(Epoch /*epoch*/, Uuid /*writer*/,
                                         LogPosition source_end) override {
    return end_of_copy(source_end);
  }
  kj::Promise<Result<void>> append(std::vector<FramePtr> frames) override {
    return intake_->append(std::move(frames));
  }
  kj::Promise<Result<void>> finish(std::vector<FramePtr> frames) override {
    return become_home(std::move(frames));
  }
  kj::Promise<Result<void>> close() override { return ok(); }
  LocalLog* log() override { return nullptr; }

 private:
  Configuration newest() const {
    return decode_configuration(as_bytes(intake_->log().configuration())).value_or(Configuration());
  }
  bool is_home() const { return names_store(newest(), intake_->log()) && !gone_to(newest()); }

  Result<LogPosition> end_of_copy(LogPosition source_end) {
    StoredLog& log = intake_->log();
    if (is_home() || log.tip().txid > source_end.txid)
      return fail(ErrorCode::kExists,
                  fmt::format("{} is a journal up to txid {}, the source ends at txid {}: it is "
                              "not a copy",
                              log.address(), log.tip().txid.value, source_end.txid.value));
    if (log.tip().txid == source_end.txid && log.tip().digest != source_end.digest)
      return fail(different_histories(log.address(), source_end.txid));
    return log.tip();
  }

  // No object can be taken back. So the frames up to the record are one object, which ends the
  // move. Their epoch gets a claim, because elections and later claims go by the claims.
  Task<Result<void>> become_home(std::vector<FramePtr> frames) {
    StoredLog& log = intake_->log();
    CO_TRY(co_await intake_->pack());
    const std::string claim = encode_claim(log.version().store_id, "the move of the journal");
    const Epoch epoch = frames.back()->header().position().epoch;
    CO_TRY(co_await log.objects().create(claim_object(epoch), as_bytes(claim)));
    const auto record = std::ranges::find_if(frames, [](const FramePtr& frame) {
      return frame->header().frame_kind() == FrameKind::kConfiguration;
    });
    CHECK(record != frames.end());
    std::vector<FramePtr> rest(record + 1, frames.end());
    frames.erase(record + 1, frames.end());
    CO_TRY(co_await log.commit(std::move(frames)));
    const Result<void> added = co_await intake_->append(std::move(rest));
    // A replica may lead there already.
    co_return !added && added.error().code() == ErrorCode::kBusy ? ok() : added;
  }

  kj::Own<StoredIntake> intake_;
  const std::vector<Member> members_;
};

}  // namespace

Task<Result<kj::Own<JournalSource>>> open_stored_source(Seams seams, JournalUrl url,
                                                        std::string moves_to) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  kj::Own<JournalSource> source = kj::heap<StoredSource>(log);
  if (moves_to.empty()) co_return kj::mv(source);
  if (log->version().backup)
    co_return fail(ErrorCode::kRefused, log->address() + " is a backup: use `varve restore`");
  if (gone_to(source->configuration()) != moves_to) CO_TRY(check_stored_home(*log));
  co_return kj::mv(source);
}

Task<Result<kj::Own<JournalSource>>> take_stored_source(Seams seams, JournalUrl url, ReignFor reign,
                                                        std::string moves_to,
                                                        WorkWatcher& watcher) {
  const StoredPlace place{.store = url.store, .archive = url.archive};
  CO_ASSIGN_OR_RETURN(auto log, co_await StoredLog::open_to_write(seams, place, std::nullopt));
  const StoredWriterOptions options;
  CO_ASSIGN_OR_RETURN(auto journal, co_await StoredJournal::open(kj::mv(log), options));
  auto source = kj::heap<LeavingStore>(shared_from(kj::mv(journal)));
  if (gone_to(source->configuration()) != moves_to) {
    const Result<void> reigns = co_await source->reign(std::move(reign));
    if (!reigns) co_return fail(reigns.error().within("fencing the source"));
    watcher.step(fmt::format(
        "the source is fenced: epoch {} is taken, no older writer goes on; it ends at txid {}",
        source->highest_epoch().value, source->end().txid.value));
  }
  co_return kj::Own<JournalSource>(kj::mv(source));
}

Task<Result<kj::Own<JournalTarget>>> open_stored_target(Seams seams, JournalUrl url,
                                                        CopiedHistory history,
                                                        WorkWatcher& watcher) {
  CO_ASSIGN_OR_RETURN(
      auto intake, co_await StoredIntake::open(seams, url, history, StoredIntake::Purpose::kMove));
  auto target = kj::heap<StoredTarget>(kj::mv(intake), url.store);
  CO_TRY(co_await target->prepare(history, watcher));
  co_return kj::Own<JournalTarget>(kj::mv(target));
}

Task<Result<Vacancy>> look_at_stored_target(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const kj::Own<AsyncStore> store, co_await open_store(seams, url.store));
  Vacancy vacancy{.budget_bytes = url.archive ? 0 : store->traits().budget_bytes};
  const auto log = co_await open_to_view(seams, place_to_view(url));
  if (!log && log.error().code() == ErrorCode::kNotFound) co_return vacancy;
  if (!log) co_return fail(log.error());
  const StoredVersion& held = (*log)->version();
  if (!is_unfinished_copy(**log))
    co_return fail(ErrorCode::kExists,
                   fmt::format("the {} {} is of namespace {}; name another place",
                               held.backup ? "backup" : "journal", store->address(),
                               to_hex(held.namespace_id)));
  vacancy.unfinished = CopiedHistory{held.namespace_id, held.lineage, held.start};
  co_return vacancy;
}

bool is_unfinished_copy(const StoredLog& log) {
  const Result<Configuration> newest = decode_configuration(as_bytes(log.tip_configuration()));
  return !log.version().backup && newest && !names_store(*newest, log);
}

}  // namespace varve
