// A shared directory as the target of a move. The copied frames become the log of epoch 1, and the
// move's last frames become the log of their own epoch. Until both logs are durable, VERSION holds
// the marker kUnfinishedMove, which keeps every program from opening the directory.
#include <algorithm>

#include "base/result.h"
#include "editlog/format/sealed_text.h"
#include "journal/backup/move/journal_target.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_mount.h"
#include "journal/shared/shared_view.h"
#include "journal/stored/stored_images.h"
#include "store/directory_store.h"

namespace varve {
namespace {

constexpr const char* kVersionDraft = "VERSION.tmp";
constexpr Epoch kCopyEpoch{1};

class SharedTarget final : public JournalTarget {
 public:
  SharedTarget(Seams seams, CopiedHistory history, LocalLogOptions options)
      : seams_(seams), history_(std::move(history)), options_(options) {}

  Task<Result<void>> open(std::string path) {
    CO_ASSIGN_OR_RETURN(home_, co_await seams_.disk.create_directory(path));
    CO_TRY(co_await refuse_new_journal_on_unfit_mount(*home_));
    const auto version = co_await read_text(*home_, std::string(kVersionFile), kSectorBytes);
    if (!version && version.error().code() != ErrorCode::kNotFound) co_return fail(version.error());
    if (version && *version != kUnfinishedMove) co_return co_await look_at_journal();
    if (!version) {
      CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await home_->list());
      for (const std::string& name : names)
        if (name != kVersionDraft && name != "lost+found") co_return fail(in_use());
      CO_TRY(co_await replace_text(*home_, std::string(kVersionFile), kVersionDraft,
                                   std::string(kUnfinishedMove)));
    }
    CO_ASSIGN_OR_RETURN(copy_, co_await open_copy());
    members_ = copy_->members();
    co_return co_await bring_shared_image();
  }

  const std::vector<Member>& members() const override { return members_; }
  Epoch highest_epoch() const override {
    return copy_.get() == nullptr ? kCopyEpoch : std::max(kCopyEpoch, copy_->highest_epoch());
  }
  bool has_arrived(const MoveEnd& end) const override { return arrived_ > end.copied; }
  kj::Promise<Result<LogPosition>> begin(Epoch epoch, Uuid writer,
                                         LogPosition source_end) override {
    if (copy_.get() == nullptr) return Result<LogPosition>(fail(in_use()));
    return copy_->begin(epoch, writer, source_end);
  }
  kj::Promise<Result<void>> append(std::vector<FramePtr> frames) override {
    return copy_->append(std::move(frames));
  }
  kj::Promise<Result<void>> finish(std::vector<FramePtr> frames) override {
    return begin_own_epoch(std::move(frames));
  }
  kj::Promise<Result<void>> close() override { return ok(); }
  LocalLog* log() override { return copy_->log(); }

 private:
  Error in_use() const {
    return {ErrorCode::kExists,
            home_->path() + " is in use, or was: name a missing or an empty directory"};
  }

  // Accepts a directory that has a VERSION only if it is this journal's home already, because an
  // earlier run may have finished the move.
  Task<Result<void>> look_at_journal() {
    auto shared = co_await SharedDirectory::open_existing(seams_, home_->path());
    if (!shared || (*shared)->namespace_id() != history_.namespace_id) co_return fail(in_use());
    CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(**shared));
    if (!names_disk(view.configuration.bytes, (*shared)->disk_id())) co_return fail(in_use());
    members_.push_back({(*shared)->disk_id(), "", MemberRole::kVoter});
    arrived_ = view.configuration.txid;
    co_return ok();
  }

  std::string log_path(Epoch epoch) const { return home_->path() + "/epoch_" + epoch_name(epoch); }

  Task<Result<kj::Own<JournalTarget>>> open_log(Epoch epoch, const CopiedHistory& history) {
    return open_directory_target(seams_, log_path(epoch), history, options_);
  }

  // All runs of a move write into one folder, so a late operation of a killed run can corrupt the
  // copy of the next run. The source still has all frames, so a corrupt copy begins again.
  Task<Result<kj::Own<JournalTarget>>> open_copy() {
    Result<kj::Own<JournalTarget>> copy = co_await open_log(kCopyEpoch, history_);
    if (copy || copy.error().code() != ErrorCode::kDamaged) co_return kj::mv(copy);
    seams_.log(LogLevel::kWarning, copy.error().within("the unfinished copy begins again").text());
    CO_ASSIGN_OR_RETURN(auto folder, co_await seams_.disk.open_directory(log_path(kCopyEpoch)));
    CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await folder->list());
    for (const std::string& name : names) CO_TRY(co_await folder->remove(name));
    CO_TRY(co_await folder->sync());
    co_return co_await open_log(kCopyEpoch, history_);
  }

  Task<Result<void>> bring_shared_image() {
    CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> image, co_await image_to_bring(history_));
    if (!image) co_return ok();
    const std::string store = shared_store_path(home_->path(), history_.lineage);
    StoredObjects objects(seams_, directory_store(seams_, store), std::chrono::seconds(10));
    StoredImages images(objects);
    const StoredImage facts{image->position(), image->reader->file_bytes()};
    co_return co_await images.put(facts, image->reader->trailer().self, image->pieces());
  }

  Task<Result<void>> begin_own_epoch(std::vector<FramePtr> frames) {
    const LogPosition start = log()->start().position;
    const LogPosition end = frames.back()->header().position();
    CHECK(frames.front()->header().rolls() && end.epoch > kCopyEpoch, end.epoch.value);
    CopiedHistory behind = history_;
    behind.start = {log()->end(), log()->configuration().bytes};
    CO_TRY(co_await copy_->close());

    CO_ASSIGN_OR_RETURN(kj::Own<JournalTarget> own, co_await open_log(end.epoch, behind));
    // Skip the frames that an earlier run with this epoch has written. They are the same frames.
    const TxId held = own->log()->end().txid;
    std::erase_if(frames, [held](const FramePtr& frame) { return frame->header().last() <= held; });
    const Uuid disk = members_.front().disk;
    if (own->log()->promised() < end.epoch) CO_TRY(co_await own->log()->promise(end.epoch, disk));
    if (!frames.empty()) CO_TRY(co_await own->finish(std::move(frames)));
    CO_TRY(co_await own->close());

    SharedEpochRecord record{
        history_.namespace_id, history_.lineage, kCopyEpoch, disk, start, start, {}};
    CO_TRY(co_await write_record(record));
    record.epoch = end.epoch;
    record.base = behind.start.position;
    record.committed = end;
    CO_TRY(co_await write_record(record));
    const VersionFile version{
        .namespace_id = history_.namespace_id, .disk_id = disk, .lineage = history_.lineage};
    co_return co_await write_version(*home_, version);
  }

  Task<Result<void>> write_record(SharedEpochRecord record) {
    CO_ASSIGN_OR_RETURN(auto folder,
                        co_await seams_.disk.create_directory(home_->path() + "/epochs"));
    SharedEpochs epochs(kj::mv(folder));
    CO_ASSIGN_OR_RETURN(const std::vector<Epoch> taken, co_await epochs.list());
    if (std::ranges::count(taken, record.epoch) > 0) CO_TRY(co_await epochs.remove(record.epoch));
    CO_ASSIGN_OR_RETURN(kj::Own<SharedEpochFile> file, co_await epochs.claim(record.epoch));
    co_return co_await file->store(record);
  }

  Seams seams_;
  const CopiedHistory history_;
  const LocalLogOptions options_;
  kj::Own<Directory> home_;
  kj::Own<JournalTarget> copy_;  // null: the journal lives here already
  std::vector<Member> members_;
  TxId arrived_;  // the txid of the configuration that made this directory the journal's home
};

}  // namespace

Task<Result<kj::Own<JournalTarget>>> open_shared_target(Seams seams, std::string path,
                                                        CopiedHistory history,
                                                        LocalLogOptions options) {
  auto target = kj::heap<SharedTarget>(seams, std::move(history), options);
  CO_TRY(co_await target->open(std::move(path)));
  co_return kj::Own<JournalTarget>(kj::mv(target));
}

}  // namespace varve
