#include "tools/repair/backup.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "journal/log_membership.h"
#include "tools/repair/backup_images.h"
#include "tools/repair/frame_run.h"
#include "tools/repair/stored_backup.h"

namespace varve {
namespace {

// The writer may rename or purge a file between two of our steps.
constexpr int kBackupAttempts = 5;
// A segment grows when it needs more.
constexpr LocalLogOptions kBackupLog{.segment_bytes = 256u << 10, .disk_reserve_bytes = 0};

class Backup {
 public:
  Backup(JournalConsole& console, JournalUrl url, std::string images, std::string path)
      : console_(console),
        seams_(console.seams()),
        url_(std::move(url)),
        image_folder_(std::move(images)),
        path_(std::move(path)) {}
  ~Backup() noexcept {}

  Task<Result<void>> run() {
    Result<void> done;
    for (int attempt = 0; attempt < kBackupAttempts; ++attempt) {
      done = co_await add_what_is_new();
      if (done || done.error().code() != ErrorCode::kNotFound) break;
    }
    CO_TRY(done);
    const TxId end = std::max(log_->end().txid, newest_image_);
    CO_TRY(co_await log_->close());
    console_.step(fmt::format("{} has the state of txid {}; {} transactions are new", path_,
                              end.value, copied_));
    co_return ok();
  }

 private:
  Task<Result<void>> add_what_is_new() {
    CO_ASSIGN_OR_RETURN(source_, co_await open_source());
    if (log_.get() == nullptr) CO_TRY(co_await open_log());
    CO_TRY(check_log());
    log_->set_committed(log_->end());
    CO_TRY(co_await check_history());
    CO_TRY(co_await copy_image());
    const LogStart& start = source_->start();
    if (log_->end().txid < start.position.txid) {
      console_.note(
          fmt::format("txids {} to {} were purged before a backup took them: the log of {} begins "
                      "anew behind them",
                      log_->end().txid.next().value, start.position.txid.value, path_));
      CO_TRY(co_await log_->restart(start));
    }
    co_return co_await copy_frames();
  }

  Task<Result<kj::Own<JournalSource>>> open_source() {
    if (kind_of(url_).traits().has_files) {
      CO_ASSIGN_OR_RETURN(const auto folders,
                          co_await find_folders(seams_.disk, url_, image_folder_));
      image_folder_ = folders.images;
      url_ = folders.url();
    }
    co_return co_await kind_of(url_).describe(seams_, url_, console_);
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

  // Before anything is copied: a restore would take an image of another history for the newest
  // state.
  Task<Result<void>> check_history() {
    const LogPosition end = source_->end();
    if (log_->end().txid >= end.txid) co_return co_await check_position(end);
    if (log_->end().txid < source_->start().position.txid) co_return ok();  // no frame in common
    CO_ASSIGN_OR_RETURN(auto reader, co_await source_->read_after(log_->end()));
    CO_ASSIGN_OR_RETURN(const auto views, co_await reader->next());
    CO_TRY(continuing(views));
    co_return ok();
  }

  Task<Result<void>> check_position(LogPosition theirs) {
    const bool in_log =
        log_->start().position.txid <= theirs.txid && theirs.txid <= log_->end().txid;
    if (!in_log || theirs.digest == Digest()) co_return ok();
    CO_ASSIGN_OR_RETURN(const auto held, co_await log_->find(theirs.txid));
    if (!held || !same_frame(*held, theirs)) co_return other_history(theirs.txid);
    co_return ok();
  }

  Task<Result<void>> copy_image() {
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams_.disk.create_directory(path_ + "/images"));
    CO_ASSIGN_OR_RETURN(auto images, co_await ImageDirectory::open(seams_, kj::mv(directory),
                                                                   log_->namespace_id()));
    const JournalIdentity journal{url_.name, log_->namespace_id(), log_->lineage()};
    const ImageIntake backup{*images, [this](LogPosition at) { return check_position(at); }};
    CO_TRY(co_await back_up_image(console_, url_, image_folder_, journal, backup));
    if (!images->images().empty()) newest_image_ = images->images().front().txid;
    const TxId purged = source_->start().position.txid;
    const TxId needed = log_->end().txid < purged ? purged : log_->start().position.txid;
    if (newest_image_ >= needed) co_return ok();
    co_return fail(
        ErrorCode::kNotFound,
        fmt::format("the log begins behind txid {}, so the backup needs an image from there or "
                    "later: name the folder with the journal's images with --images",
                    needed.value));
  }

  Task<Result<void>> copy_frames() {
    const LogPosition end = source_->end();
    if (log_->end().txid >= end.txid) co_return ok();
    CO_ASSIGN_OR_RETURN(auto reader, co_await source_->read_after(log_->end()));
    while (log_->end().txid < end.txid) {
      CO_ASSIGN_OR_RETURN(const auto views, co_await reader->next());
      CO_ASSIGN_OR_RETURN(auto frames, continuing(views));
      copied_ += frames.back()->header().last().value - log_->end().txid.value;
      CO_TRY(co_await log_->append(std::move(frames)));
      log_->set_committed(log_->end());
      console_.reached(log_->end().txid, end.txid);
    }
    co_return ok();
  }

  Result<std::vector<FramePtr>> continuing(const std::vector<FrameView>& views) const {
    LogPosition at = log_->end();
    if (views.empty())
      return fail(ErrorCode::kNotFound,
                  fmt::format("the journal does not give txid {}; run the command again",
                              at.txid.next().value));
    std::vector<FramePtr> frames;
    for (const FrameView& view : views) {
      if (view.header->previous != at.digest) return other_history(at.txid);
      frames.push_back(aligned_frame(view));
      at = view.header->position();
    }
    return frames;
  }

  tl::unexpected<Error> other_history(TxId txid) const {
    return refusal(fmt::format(
        "has another txid {} than the journal: they are of different histories", txid.value));
  }
  tl::unexpected<Error> refusal(const std::string& why) const {
    return fail(ErrorCode::kExists, fmt::format("{} {}; name another directory", path_, why));
  }

  JournalConsole& console_;
  Seams seams_;
  JournalUrl url_;
  std::string image_folder_;
  std::string path_;
  kj::Own<JournalSource> source_;
  kj::Own<LocalLog> log_;
  TxId newest_image_;
  std::uint64_t copied_ = 0;
};

}  // namespace

Task<Result<void>> back_up_journal(JournalConsole& console, BackupOptions options) {
  Disk& disk = console.seams().disk;
  CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await typed_copy(disk, options.place));
  CO_ASSIGN_OR_RETURN(const JournalUrl to, co_await typed_copy(disk, options.directory));
  const KindTraits traits = kind_of(to).traits();
  if (traits.has_nodes || traits.has_files != traits.own_directory)
    co_return fail(ErrorCode::kInvalidArgument,
                   options.directory + " is not a directory, nor a store");
  if (!traits.has_files || options.follow || options.images_kept)
    co_return co_await back_up_to_store(console, url, to, options);
  Backup backup(console, url, options.images, to.path);
  co_return co_await backup.run();
}

}  // namespace varve
