#include "journal/backup/directory_backup.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/check.h"
#include "base/result.h"
#include "journal/backup/backup_round.h"
#include "journal/backup/copy/acknowledged_log.h"
#include "journal/backup/move/journal_target.h"
#include "journal/cursor.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/log_membership.h"

namespace varve {
namespace {

// A segment grows when it needs more.
constexpr LocalLogOptions kBackupLog{.segment_bytes = 256u << 10, .disk_reserve_bytes = 0};

class DirectoryBackup final : private BackupLayout {
 public:
  DirectoryBackup(WorkContext& context, JournalUrl url, std::string images, std::string path)
      : context_(context),
        seams_(context.seams()),
        url_(std::move(url)),
        image_folder_(std::move(images)),
        path_(std::move(path)) {}
  ~DirectoryBackup() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Task<Result<void>> run() {
    Result<void> done = co_await add_what_is_new();
    for (PurgeRace race; !done;) {
      const TxId start = source_.get() == nullptr ? TxId() : source_->start().position.txid;
      if (!race.allows_another_attempt(done.error(), start)) break;
      done = co_await add_what_is_new();
    }
    if (!has_copied_) co_return done;
    const TxId end = log_->end().txid;
    const Result<void> closed = co_await log_->close();
    CO_TRY(done);
    CO_TRY(closed);
    if (newest_image_ == TxId() && kind_of(url_).traits().own_directory)
      context_.step(kNoImageFound);
    const std::uint64_t added = end.value - old_;
    context_.step(fmt::format("{} has the state of txid {}; {} {} new", path_, end.value, added,
                              added == 1 ? "transaction is" : "transactions are"));
    if (shortfall_) co_return fail(*shortfall_);
    co_return ok();
  }

 private:
  Task<Result<void>> add_what_is_new() {
    CO_ASSIGN_OR_RETURN(AcknowledgedLog found, co_await open_source());
    source_ = kj::mv(found.source);
    shortfall_ = found.shortfall;
    if (log_.get() == nullptr) CO_TRY(co_await open_log());
    CO_TRY(check_log());
    log_->set_committed(log_->end());
    BackupRound round(seams_, *source_, {url_, image_folder_}, *this, context_);
    CO_TRY(co_await round.run());
    co_return co_await round.add_new_image();
  }

  Task<Result<AcknowledgedLog>> open_source() {
    if (kind_of(url_).traits().has_files) {
      CO_ASSIGN_OR_RETURN(const auto folders,
                          co_await find_folders(seams_.disk, url_, image_folder_));
      image_folder_ = folders.images;
      url_ = folders.url();
    }
    co_return co_await describe_acknowledged(seams_, url_, context_);
  }

  // Its disk is no member, so no program starts on a backup by mistake.
  Task<Result<void>> open_log() {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(seams_.disk, path_));
    if (std::ranges::count(names, "journal") == 0 &&
        std::ranges::count(names, "lost+found") < std::ssize(names))
      co_return refusal("is neither empty nor a backup");
    CO_TRY(co_await seams_.disk.create_directory(path_));
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams_.disk.create_directory(path_ + "/journal"));
    CO_ASSIGN_OR_RETURN(const bool formatted, co_await LocalLog::is_formatted(*directory));
    SlotState slots;
    slots.namespace_id = source_->namespace_id();
    slots.lineage = source_->lineage();
    slots.disk_id = seams_.random.uuid();
    slots.start = source_->start();
    slots.mark = slots.start.position;
    if (!formatted) CO_TRY(co_await LocalLog::format(*directory, slots));
    CO_ASSIGN_OR_RETURN(log_, co_await LocalLog::open(seams_, kj::mv(directory), kBackupLog));
    old_ = log_->end().txid.value;
    co_return ok();
  }

  Result<void> check_log() const {
    if (names_own_disk(*log_) || log_->promised().value > 0)
      return refusal("is a journal, not a backup");
    if (log_->namespace_id() != source_->namespace_id() || log_->lineage() != source_->lineage())
      return refusal(fmt::format(
          "is a backup of namespace {}, lineage {}, and the journal is of namespace {}, lineage {}",
          to_hex(log_->namespace_id()), log_->lineage(), to_hex(source_->namespace_id()),
          source_->lineage()));
    return ok();
  }

  CopiedLog log() override { return as_copied_log(*log_, path_); }

  // The check comes first: a restore would take an image of another history for the newest state.
  Task<Result<void>> begin(JournalSource& source) override {
    const LogPosition end = log_->end();
    if (source.start().position.txid <= end.txid && end.txid < source.end().txid) {
      const Result<void> held = co_await check_in_source(source, end);
      if (!held) co_return fail(held.error().within("adding to " + path_));
    }
    CO_ASSIGN_OR_RETURN(images_,
                        co_await open_own_images(seams_, path_ + "/images", log_->namespace_id()));
    CO_ASSIGN_OR_RETURN(newest_image_, co_await newest_own_image(*images_));
    co_return ok();
  }

  TxId newest_image() const override { return newest_image_; }
  Task<Result<bool>> has_image_from(TxId least, bool /*reads*/) override {
    co_return newest_image_ >= least;
  }

  Task<Result<void>> restart(LogStart start, std::string gap) override {
    CO_TRY(co_await keep_earlier_log());
    context_.note(gap);
    old_ += start.position.txid.value - log_->end().txid.value;
    co_return co_await log_->restart(start);
  }

  // A newer image makes the log before it needless, so it also ends damage there.
  Task<Result<void>> audit(BackupRound& round) override {
    has_copied_ = true;
    const Result<void> whole = co_await read_back(newest_image_);
    if (whole) co_return whole;
    CO_TRY(co_await round.add_new_image());
    co_return co_await read_back(newest_image_);
  }

  // An image that has rotted, or is of another history, must not pass for the one that the backup
  // needs. 0: it has none.
  Task<Result<TxId>> newest_own_image(ImageDirectory& images) {
    while (!images.images().empty()) {
      const TxId newest = images.images().front().txid;
      context_.progress(fmt::format("verifying the backup's image of txid {}", newest.value));
      Result<void> good = co_await images.verify(newest, nullptr);
      if (good && newest > std::max(log_->end().txid, source_->highest_txid()))
        co_return refusal(fmt::format("has an image of txid {}, and the journal ends at txid {}",
                                      newest.value, source_->end().txid.value));
      if (good && log_->start().position.txid <= newest && newest <= log_->end().txid) {
        CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await images.peek(newest));
        CO_ASSIGN_OR_RETURN(const std::optional<LogPosition> held, co_await log_->find(newest));
        const Digest found = held.value_or(LogPosition()).digest;
        if (found != point.position.digest) good = fail(other_history(point.position, found));
      }
      if (good) co_return newest;
      if (good.error().code() != ErrorCode::kDamaged) co_return fail(good.error());
      context_.note(good.error().within("setting an image of the backup aside").text());
      CO_TRY(co_await images.set_aside(newest));
    }
    co_return TxId();
  }

  // A log has no holes, so the frames before a gap get a log of their own.
  Task<Result<void>> keep_earlier_log() {
    const TxId end = log_->end().txid;
    if (end == log_->start().position.txid) co_return ok();
    CO_TRY(co_await log_->write_mark());
    CO_ASSIGN_OR_RETURN(const JournalUrl own, typed_journal(path_ + "/journal"));
    CO_ASSIGN_OR_RETURN(auto earlier, co_await kind_of(own).describe(seams_, own, context_));
    const std::string path = fmt::format("{}/{}{}", path_, kEarlierLogPrefix, end.value);
    CO_ASSIGN_OR_RETURN(
        auto kept, co_await open_directory_target(seams_, path, history_of(*earlier), kBackupLog));
    const CopiedLog copy = as_copied_log(*kept->log(), path);
    const Result<void> copied = co_await copy_frames(*earlier, copy, earlier->end().txid, context_);
    if (!copied) co_return fail(copied.error().within("keeping the log before a gap in " + path));
    CHECK(kept->log()->end().txid == end, kept->log()->end().txid.value, end.value);
    co_return co_await kept->close();
  }

  // Of the log, all that the newest state needs.
  Task<Result<void>> read_back(TxId image) {
    if (image >= log_->end().txid) co_return ok();
    CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await log_->read(image.next()));
    while (true) {
      const Result<std::vector<FrameView>> frames = co_await reader->next();
      if (!frames)
        co_return fail(frames.error().within(fmt::format(
            "the newest state cannot be restored; repair {} with `varve recover --from`", path_)));
      if (frames->empty()) co_return ok();
    }
  }

  Task<Result<void>> add_image(const SourceImage& image) override {
    const std::string what = fmt::format("the image of txid {} from {}",
                                         image.position().txid.value, image.file->path());
    context_.progress("copying " + what);
    const auto saved = co_await images_->receive(image.position(), image.pieces(), nullptr);
    if (!saved) co_return fail(saved.error().within("copying " + what));
    context_.step("copied " + what);
    newest_image_ = image.position().txid;
    co_return ok();
  }

  tl::unexpected<Error> refusal(const std::string& why) const {
    return fail(ErrorCode::kExists, fmt::format("{} {}; name another directory", path_, why));
  }

  WorkContext& context_;
  Seams seams_;
  JournalUrl url_;
  std::string image_folder_;
  std::string path_;
  kj::Own<JournalSource> source_;
  std::optional<Error> shortfall_;  // of source_
  kj::Own<LocalLog> log_;
  kj::Own<ImageDirectory> images_;
  TxId newest_image_;
  std::uint64_t old_ = 0;    // the txids of the log that this run has not copied
  bool has_copied_ = false;  // all frames; what follows may still fail
};

}  // namespace

Task<Result<void>> back_up_to_directory(WorkContext& context, JournalUrl journal,
                                        std::string images, std::string path) {
  DirectoryBackup backup(context, std::move(journal), std::move(images), std::move(path));
  co_return co_await backup.run();
}

}  // namespace varve
