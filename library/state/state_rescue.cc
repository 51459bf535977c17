#include "library/state/state_rescue.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/deadline.h"
#include "base/result.h"
#include "fsimage/image_directory.h"
#include "fsimage/image_names.h"
#include "journal/lost_journal.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRescueAgain{30};
// A stop waits this long for a disk or a store that does not answer.
constexpr std::chrono::seconds kLastAuditTimeout{3};

// The image directory and its parents may have been deleted with the journal.
Task<Result<kj::Own<Directory>>> create_with_parents(Disk& disk, std::string path) {
  Result<kj::Own<Directory>> created = co_await disk.create_directory(path);
  const std::size_t slash = path.rfind('/');
  if (created || created.error().code() != ErrorCode::kNotFound || slash == std::string::npos ||
      slash == 0)
    co_return kj::mv(created);
  CO_TRY(co_await create_with_parents(disk, path.substr(0, slash)));
  co_return co_await disk.create_directory(path);
}

}  // namespace

void StateRescue::note(const Journal& journal) {
  point_.namespace_id = journal.namespace_id();
  point_.lineage = journal.lineage();
  point_.configuration = journal.configuration();
}

bool StateRescue::hear(const Error& error) {
  if (loss_ || point_.namespace_id.is_nil() || !is_journal_lost(error)) return false;
  loss_ = error;
  seams_.log(LogLevel::kError, "this replica is ineligible: " + error.text());
  return true;
}

void StateRescue::hear_of_open(const Error& error) {
  const ErrorCode code = error.code();
  if (code == ErrorCode::kNotFound || code == ErrorCode::kForeign || code == ErrorCode::kDamaged)
    hear(journal_lost(error.text()));
}

void StateRescue::clear() {
  if (!std::exchange(loss_, std::nullopt)) return;
  due_ = {};
  seams_.log(LogLevel::kWarning, "the journal is whole again, and this replica is eligible");
}

// --- Looking for a loss ---

void StateRescue::use_audits_of(const OpenedJournal& opened) {
  audit_files_ = opened.audit;
  audit_nodes_ = opened.audit_nodes;
}

Task<void> StateRescue::audit_files(bool leads) {
  if (loss_ || !audit_files_ || !has_state()) co_return;
  kj::Promise<Result<void>> auditing = audit_files_(leads);
  const Result<void> whole =
      co_await within(seams_.clock, kLastAuditTimeout, kj::mv(auditing), "auditing the journal");
  if (!whole) hear(whole.error());
}

Task<void> StateRescue::audit_nodes() {
  if (loss_ || !audit_nodes_ || !has_state()) co_return;
  const Result<void> whole = co_await audit_nodes_(point_.configuration);
  if (!whole) hear(whole.error());
}

// --- Saving ---

Task<void> StateRescue::save() {
  const Turns::Turn turn = co_await saving_.take();
  if (live_.unlogged() && !std::exchange(has_logged_unlogged_, true))
    seams_.log(LogLevel::kError, "this replica is ineligible: " + live_.unlogged()->why.text());
  if ((!loss_ && !live_.unlogged()) || !has_state() || directory_.empty()) co_return;
  const bool is_there = co_await is_saved(live_.position());
  Result<void> saved = ok();
  // The state may have been dropped during that look at the disk.
  if (!is_there && has_state()) saved = co_await write_image(point_of_state());
  due_ = seams_.clock.now() + kRescueAgain;
  if (!saved)
    seams_.log(LogLevel::kError,
               saved.error().within("keeping the state that is not in the log").text());
}

ImagePoint StateRescue::point_of_state() const {
  if (live_.unlogged()) return live_.unlogged()->point;
  CHECK(live_.applied() == live_.position().txid, live_.applied().value);
  ImagePoint point = point_;
  point.position = live_.position();
  point.schema = live_.program().own_for_images();
  return point;
}

// Whoever has deleted the journal may have deleted the image too.
Task<bool> StateRescue::is_saved(LogPosition position) {
  if (position != saved_) co_return false;
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(directory_);
  if (!folder) co_return false;
  const Result<std::vector<std::string>> names = co_await (*folder)->list();
  if (!names) co_return false;
  co_return std::ranges::count(*names, image_name(position.txid)) > 0;
}

Task<Result<void>> StateRescue::write_image(ImagePoint point) {
  const LogPosition position = point.position;
  std::function<void(ImageSink&)> frozen = live_.freeze();
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                      co_await create_with_parents(seams_.disk, directory_));
  // The directory is opened without a namespace, because it may still hold an image of an earlier
  // journal.
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> images,
                      co_await ImageDirectory::open(seams_, kj::mv(folder), Uuid()));
  SaveOptions options;
  CO_TRY(co_await images->save(std::move(point), std::move(frozen), std::move(options)));
  saved_ = position;
  seams_.log(LogLevel::kError, fmt::format("the state that is not in the log is kept in {}, as the "
                                           "image of txid {}; look at it with `varve image`",
                                           directory_, position.txid.value));
  co_return ok();
}

Task<void> StateRescue::save_when_due() {
  if (seams_.clock.now() >= due_) co_await save();
}

Task<void> StateRescue::keep_saving() {
  while (true) {
    co_await save();
    co_await seams_.clock.after(kRescueAgain);
  }
}

}  // namespace varve
