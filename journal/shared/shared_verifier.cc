#include "journal/shared/shared_verifier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/verify/segment_verifier.h"
#include "journal/shared/shared_view.h"

namespace varve {
namespace {

constexpr std::uint64_t kEpochFileBytes = kEpochSlotDistance + kEpochSlotBytes;

bool about_bytes(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kForeign ||
         error.code() == ErrorCode::kNewerLayout || error.code() == ErrorCode::kNotFound;
}

class SharedVerifier {
 public:
  SharedVerifier(Seams seams, std::string path, VerifyProgress progress)
      : seams_(seams), path_(std::move(path)), progress_(std::move(progress)) {}

  Task<Result<LogVerification>> run() {
    auto opened = co_await SharedDirectory::open_existing(seams_, path_);
    if (!opened && !about_bytes(opened.error())) co_return fail(opened.error());
    if (!opened) {
      findings().damage(std::string(kVersionFile), 0,
                        opened.error().text() + "; nothing else was looked at");
      co_return std::move(result_);
    }
    shared_ = kj::mv(*opened);
    auto view = co_await view_shared(*shared_);
    if (!view && !about_bytes(view.error())) co_return fail(view.error());
    if (view) {
      view_ = std::move(*view);
      CO_TRY(co_await check_segments());
    } else {
      findings().damage("epochs", 0, view.error().text());
    }
    CO_TRY(co_await check_epochs());
    co_return std::move(result_);
  }

 private:
  LogFindings& findings() { return result_.findings; }

  Task<Result<void>> check_segments() {
    for (const SharedSegment& segment : view_.older) CO_TRY(co_await check_older(segment));
    if (view_.epoch.value == 0) co_return ok();  // nobody has written yet
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await shared_->open_log(view_.epoch));
    CO_ASSIGN_OR_RETURN(const LogVerification log, co_await verify_log(*directory, progress_));
    for (const LogFinding& finding : log.findings.all())
      findings().add_in(log_name(view_.epoch), finding);
    result_.segments += log.segments;
    result_.frames += log.frames;
    result_.transactions += log.transactions;
    result_.bytes += log.bytes;
    result_.last = log.last;
    co_return ok();
  }

  Result<void> note_gone(std::string file) {
    findings().note(std::move(file), 0,
                    "gone since the directory was looked at: purged, or renamed");
    return ok();
  }

  // When the segment was not finalized, only the part below the take-over point belongs to the log.
  Task<Result<void>> check_older(SharedSegment segment) {
    const std::string directory_name = log_name(segment.epoch);
    const std::string name = file_name(segment.name);
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await shared_->open_log(segment.epoch));
    auto file = co_await directory->open(name, {});
    if (!file && file.error().code() != ErrorCode::kNotFound) co_return fail(file.error());
    if (!file) co_return note_gone(directory_name + "/" + name);
    if (progress_) progress_(directory_name + "/" + name, segment.bytes);
    SegmentPlace place;
    place.name = segment.name;
    place.namespace_id = shared_->namespace_id();
    place.lineage = shared_->lineage();
    if (!segment.name.last) place.next = segment.last.txid.next();
    LogFindings found;
    const auto verdict = co_await verify_segment(**file, place, found);
    if (!verdict && verdict.error().code() != ErrorCode::kNotFound) co_return fail(verdict.error());
    if (!verdict) co_return note_gone(directory_name + "/" + name);
    for (const LogFinding& finding : found.all())
      if (segment.name.last || finding.offset < segment.frames_end)
        findings().add_in(directory_name, finding);
    ++result_.segments;
    result_.frames += verdict->frames;
    result_.transactions += verdict->transactions;
    result_.bytes += segment.bytes;
    co_return ok();
  }

  Task<Result<void>> check_epochs() {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                        co_await seams_.disk.open_directory(path_ + "/epochs"));
    CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await shared_->epochs().list());
    for (const Epoch epoch : epochs) CO_TRY(co_await check_epoch(*directory, epoch));
    co_return ok();
  }

  Task<Result<void>> check_epoch(Directory& directory, Epoch epoch) {
    auto file = co_await directory.open(epoch_name(epoch), {});
    // Purged after it was listed.
    if (!file && file.error().code() == ErrorCode::kNotFound) co_return ok();
    if (!file) co_return fail(file.error());
    AlignedBuffer buffer(2 * kEpochSlotDistance);
    const auto got = co_await (*file)->read(0, buffer.span(0, 2 * kEpochSlotDistance));
    if (!got && got.error().code() == ErrorCode::kNotFound) co_return ok();
    if (!got) co_return fail(got.error());
    result_.bytes += *got;
    judge_epoch(epoch, std::as_const(buffer).span(0, *got));
    co_return ok();
  }

  static bool is_whole(Bytes bytes) {
    return bytes.size() == kEpochFileBytes &&
           as_text(bytes.first(kEpochSlotBytes)) == as_text(bytes.last(kEpochSlotBytes)) &&
           all_zero(bytes.subspan(kEpochSlotBytes, kEpochSlotDistance - kEpochSlotBytes));
  }

  // A power loss during the first write of the second slot may leave any bytes after the first one.
  // Only a move begins with an active record, and it writes VERSION after both slots.
  static bool has_only_grown(Bytes bytes) {
    const auto first = decode_epoch_slot(bytes.first(kEpochSlotBytes));
    return first && first->sequence == 1 && !first->record.active() && !is_whole(bytes);
  }

  // A short file: its writer died before it had written both slots, and so before its reign began.
  void judge_epoch(Epoch epoch, Bytes bytes) {
    const std::string name = "epochs/" + epoch_name(epoch);
    if (bytes.size() < kEpochFileBytes || has_only_grown(bytes)) {
      findings().note(name, bytes.size(), "the epoch was taken, and its writer went no further");
      return;
    }
    for (const std::uint64_t offset : {std::uint64_t{0}, kEpochSlotDistance}) {
      const auto slot = decode_epoch_slot(bytes.subspan(offset, kEpochSlotBytes));
      if (!slot)
        findings().damage(name, offset, slot.error().text());
      else if (slot->record.epoch != epoch)
        findings().damage(name, offset,
                          fmt::format("the epoch record is of epoch {}", slot->record.epoch.value));
    }
    if (!all_zero(bytes.subspan(kEpochSlotBytes, kEpochSlotDistance - kEpochSlotBytes)))
      findings().damage(name, kEpochSlotBytes,
                        "the space between the copies of the epoch record is not zeros");
    if (bytes.size() > kEpochFileBytes)
      findings().damage(name, kEpochFileBytes,
                        "there are bytes after the copies of the epoch record");
  }

  static std::string log_name(Epoch epoch) { return "epoch_" + epoch_name(epoch); }

  Seams seams_;
  const std::string path_;
  const VerifyProgress progress_;
  kj::Own<SharedDirectory> shared_;
  SharedView view_;
  LogVerification result_;
};

}  // namespace

Task<Result<LogVerification>> verify_shared(Seams seams, std::string path,
                                            VerifyProgress progress) {
  SharedVerifier verifier(seams, std::move(path), std::move(progress));
  co_return co_await verifier.run();
}

}  // namespace varve
