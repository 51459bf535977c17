#include "library/state/state_rescue.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/path.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "fsimage/image_directory.h"
#include "fsimage/image_names.h"
#include "journal/directory_member.h"
#include "journal/lost_journal.h"
#include "journal/open/start_images.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRescueAgain{30};
// A stop waits this long for a disk that hangs.
constexpr std::chrono::seconds kLastCheckTimeout{10};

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
  log_start_ = journal.start().txid;
}

bool StateRescue::hear(const Error& error) {
  if (loss_ || point_.namespace_id.is_nil() || !is_journal_lost(error)) return false;
  loss_ = error;
  seams_.log(LogLevel::kError, "this replica is ineligible: " + error.text());
  return true;
}

void StateRescue::hear_of_open(const Error& error) {
  if (blames_the_journal(error)) hear(journal_lost(error.text()));
}

void StateRescue::clear() {
  if (!std::exchange(loss_, std::nullopt)) return;
  due_ = {};
  seams_.log(LogLevel::kWarning, "the journal is whole again, and this replica is eligible");
}

// --- Looking for a loss ---

void StateRescue::use_audits_of(const OpenedJournal& opened) {
  check_start_ = opened.check_start;
  audit_nodes_ = opened.audit_nodes;
}

Task<void> StateRescue::audit_nodes() {
  if (loss_ || !audit_nodes_ || !has_state()) co_return;
  const Result<void> whole = co_await audit_nodes_(point_.configuration);
  if (!whole) hear(whole.error());
}

// --- A clean stop ---

Task<Result<void>> StateRescue::check_before_stop(bool is_trusted) {
  // No start follows where a journal has been closed, or has moved away.
  const Result<Configuration> members = decode_configuration(as_bytes(point_.configuration));
  const bool is_open = !members || !gone_to(*members);
  if (is_open && !loss_ && !live_.unlogged() && has_state() && check_start_)
    co_await prove_start(is_trusted);
  co_await save();
  is_checked_ = true;
  co_return is_open ? verdict() : ok();
}

Task<Result<void>> StateRescue::keep_unchecked(bool is_trusted) {
  if (is_checked_) co_return verdict();
  if (live_.is_good() && live_.position().txid.value > 0 && !has_state())
    co_return fail(ErrorCode::kBusy, "the replica still applies a frame, so it writes no image");
  if (!loss_ && !live_.unlogged() && has_state() && check_start_)
    co_await see_to_last_image(is_trusted);
  co_await save();
  co_return verdict();
}

Result<void> StateRescue::verdict() const {
  if (live_.unlogged()) return fail(live_.unlogged()->why);
  return loss_ ? fail(*loss_) : ok();
}

Task<void> StateRescue::prove_start(bool is_trusted) {
  kj::Promise<Result<TxId>> checking = check_start_(point_of_state());
  const Result<TxId> least =
      co_await within(seams_.clock, kLastCheckTimeout, kj::mv(checking), "checking the journal");
  if (least) {
    const Result<void> found = co_await see_to_image_from(*least, is_trusted);
    if (!found)
      hear(journal_lost(fmt::format("the log begins after txid {}, and a start finds no image: {}",
                                    least->value, found.error().text())));
    co_return;
  }
  if (hear(least.error())) co_return;
  // The nodes or the store may only have stopped first. That is no reason for an alarm, but nothing
  // proves that they have the state.
  seams_.log(LogLevel::kInfo, least.error().within("the next start cannot be checked").text());
  co_await see_to_last_image(is_trusted);
}

Task<void> StateRescue::see_to_last_image(bool is_trusted) {
  const Result<void> kept =
      co_await see_to_image_from(std::max(live_.changed_at(), log_start_), is_trusted);
  if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("writing a last image").text());
}

Task<Result<void>> StateRescue::see_to_image_from(TxId least, bool is_trusted) {
  if (directory_.empty()) co_return ok();
  const std::string images = Path(directory_).parent_path().string();
  const Turns::Turn turn = co_await saving_.take();
  const bool has_image = co_await has_image_from(seams_, images, point_, least);
  if (has_image) co_return ok();
  // A stop that is cut short may still apply frames.
  if (!has_state() || live_.position().txid < least || !is_trusted)
    co_return fail(ErrorCode::kRefused, "the state of this replica is too old, or is disputed");
  CO_TRY(co_await write_image(images));
  seams_.log(LogLevel::kInfo, fmt::format("a last image of txid {} is written to {}",
                                          live_.position().txid.value, images));
  co_return ok();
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
  if (!is_there && has_state()) saved = co_await save_unlogged();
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

Task<Result<void>> StateRescue::write_image(std::string directory) {
  ++*live_.last_images();
  const auto counted = kj::defer([count = live_.last_images()] { --*count; });
  ImagePoint point = point_of_state();
  std::function<void(ImageSink&)> frozen = live_.freeze();
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                      co_await create_with_parents(seams_.disk, std::move(directory)));
  // The directory is opened without a namespace, because it may still hold an image of an earlier
  // journal.
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> images,
                      co_await ImageDirectory::open(seams_, kj::mv(folder), Uuid()));
  SaveOptions options;
  CO_TRY(co_await images->save(std::move(point), std::move(frozen), std::move(options)));
  co_return ok();
}

Task<Result<void>> StateRescue::save_unlogged() {
  const LogPosition position = point_of_state().position;
  CO_TRY(co_await write_image(directory_));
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
