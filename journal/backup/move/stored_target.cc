// A store as the target of a move. Replicas write to a store only while its newest configuration
// names that store. So no replica writes there before the move's last frames have arrived (S20).
#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/uuid.h"
#include "journal/backup/copy/stored_intake.h"
#include "journal/backup/move/journal_target.h"
#include "journal/directory_member.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

class StoredTarget final : public JournalTarget {
 public:
  StoredTarget(kj::Own<StoredIntake> intake, const StoreAddress& address)
      : intake_(kj::mv(intake)),
        members_{{intake_->log().version().store_id, to_string(address), MemberRole::kVoter}} {}

  // Copies the image. This runs before the source is fenced.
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
  bool has_arrived(const MoveEnd& end) const override {
    return names_store(newest(), intake_->log()) && newest().txid > end.copied;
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

  // A committed object cannot be taken back. So the frames up to the configuration record go into
  // one object, whose creation completes the move atomically. Their epoch gets a claim first,
  // because elections and later candidates take the highest epoch from the claims.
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
    // kBusy is no failure here: a replica may already have become the writer in this store.
    co_return !added && added.error().code() == ErrorCode::kBusy ? ok() : added;
  }

  kj::Own<StoredIntake> intake_;
  const std::vector<Member> members_;
};

}  // namespace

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
                   fmt::format("the {} {} is of namespace {}; name another location",
                               held.backup ? "backup" : "journal", store->address(),
                               to_hex(held.namespace_id)));
  vacancy.unfinished = CopiedHistory{held.namespace_id, held.lineage, held.start};
  co_return vacancy;
}

}  // namespace varve
