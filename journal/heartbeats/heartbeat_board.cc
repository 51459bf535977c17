#include "journal/heartbeats/heartbeat_board.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"
#include "journal/stored/stored_layout.h"

namespace varve {
namespace {

constexpr std::size_t kNoteReadsAtOnce = 8;
constexpr std::chrono::milliseconds kNotePollMin{10};
constexpr std::chrono::milliseconds kNotePollMax{250};
constexpr std::chrono::milliseconds kTimeoutWithoutLease{10'000};

}  // namespace

std::chrono::nanoseconds HeartbeatBoard::poll_interval() const {
  std::chrono::milliseconds interval = kNotePollMax;
  if (place_.lease.count() > 0) interval = std::min(interval, place_.lease / 16);
  // Without elections no failover waits for a poll.
  if (store_.get() != nullptr && place_.elects)
    interval = std::min(interval, store_->traits().poll_interval);
  return std::max(interval, kNotePollMin);
}

// Reads of the writer's note may be spaced out if a watch reports commits, or if the log is idle.
// The note is still read at least twice as often as it is written.
std::chrono::nanoseconds HeartbeatBoard::quiet_time(bool is_idle) const {
  if (store_.get() == nullptr || place_.store.scheme == "file") return {};
  if (!is_idle && store_->traits().watched_poll_interval.count() == 0) return {};
  return std::min(kNotePollMax, place_.lease / 8);
}

// --- Calls of the store ---

std::chrono::milliseconds HeartbeatBoard::timeout() const {
  return place_.lease.count() > 0 ? place_.lease : kTimeoutWithoutLease;
}

kj::Promise<Result<void>> HeartbeatBoard::in_time(kj::Promise<Result<void>> call) {
  return within(seams_.clock, timeout(), kj::mv(call), store_->address());
}

Task<Result<void>> HeartbeatBoard::connect() {
  const Turns::Turn turn = co_await connecting_.take();
  if (store_.get() != nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(store_, co_await open_store(seams_, place_.store, place_.lease));
  if (place_.store.scheme == "file") files_.emplace(seams_, *store_, place_.has_one_process);
  co_return ok();
}

Task<Result<void>> HeartbeatBoard::write(std::string name, std::string text) {
  CHECK(name.starts_with(kNotesFolder), name);  // no object of the log is ever replaced
  CO_TRY(co_await connect());
  co_return co_await in_time(overwrite_in_turn(std::move(name), std::move(text)));
}

// The store goes on with a write whose caller has given up. Further ones beside it would pile up
// there, and could arrive in the wrong order. So they wait for it.
Task<Result<void>> HeartbeatBoard::overwrite_in_turn(std::string name, std::string text) {
  Turns::Turn turn = co_await writing_.take();
  co_return co_await writes_.see_through<Result<void>>(
      overwrite(std::move(name), std::move(text), kj::mv(turn)));
}

Task<Result<void>> HeartbeatBoard::overwrite(std::string name, std::string text, Turns::Turn turn) {
  constexpr std::chrono::minutes kLostAfter{1};
  const Turns::Turn held = kj::mv(turn);
  kj::Promise<Result<void>> writing =
      files_ ? files_->overwrite(name, text) : store_->overwrite(name, as_bytes(text));
  // A local disk loses no request, and the loop would block if it cancelled a write that hangs.
  if (place_.has_one_process) co_return co_await kj::mv(writing);
  co_return co_await within(seams_.clock, kLostAfter, kj::mv(writing), store_->address());
}

Task<Result<void>> HeartbeatBoard::write_own(HeartbeatObject note) {
  CO_TRY(co_await write(note_object(note.replica.id), encode(note)));
  own_ = note.replica.id;
  hear(std::move(note));
  co_return ok();
}

Task<Result<void>> HeartbeatBoard::remove(std::string name) {
  CHECK(name.starts_with(kNotesFolder), name);  // the claim of an epoch is never removed (S12)
  CO_TRY(co_await connect());
  kj::Promise<Result<void>> removing = files_ ? files_->remove(name) : store_->remove(name);
  co_return co_await in_time(kj::mv(removing));
}

std::optional<Error> HeartbeatBoard::lack_of_space() const {
  return files_ ? files_->lack_of_space() : std::nullopt;
}

Task<Result<void>> HeartbeatBoard::read_all() {
  CO_TRY(co_await connect());
  CO_TRY(co_await in_time(read_folder()));
  if (may_miss_an_epoch()) CO_TRY(co_await in_time(read_epochs()));
  co_return ok();
}

Task<Result<void>> HeartbeatBoard::read_again(Uuid process) {
  CHECK(store_.get() != nullptr);
  if (unreadable_.contains(note_object(process))) co_return ok();  // read_all() tries it again
  co_return co_await in_time(read_object(note_object(process)));
}

Task<Result<void>> HeartbeatBoard::read_folder() {
  CO_ASSIGN_OR_RETURN(const StoreNames listed, co_await store_->list_any(kNotesFolder));
  StoreNames names;
  for (const std::string& name : listed) names.push_back(object_in(kNotesFolder, name));
  // A listing may miss an object that is being replaced. So an unlisted note is forgotten only when
  // its process has closed or timed out.
  std::erase_if(notes_, [&](const auto& known) {
    return !is_there(known.second) && std::ranges::count(names, note_object(known.first)) == 0;
  });
  for (const auto& [process, heard] : notes_) {
    std::erase(names, note_object(process));
    if (!heard.note.left && process != own_) names.push_back(note_object(process));
  }
  if (pause_.seconds > 0 && std::ranges::count(names, kPauseObject) == 0)
    names.emplace_back(kPauseObject);
  operator_request_.reset();

  FailedReads failed;
  std::deque<kj::Promise<Result<void>>> reads;
  for (std::size_t done = 0; done < names.size(); ++done) {
    while (done + reads.size() < names.size() && reads.size() < kNoteReadsAtOnce)
      reads.push_back(read_object(names[done + reads.size()]));
    kj::Promise<Result<void>> reading = kj::mv(reads.front());
    reads.pop_front();
    const Result<void> read = co_await kj::mv(reading);
    if (!read) failed.emplace(names[done], read.error());
  }
  std::erase_if(unreadable_, [&](const auto& known) { return !failed.contains(known.first); });
  if (failed.empty()) co_return ok();
  co_return co_await skip_unreadable(std::move(failed));
}

// A replica that reads no note at all must not take the others for dead (R92). So an object is
// skipped only when another note proves that the store answers this process.
Task<Result<void>> HeartbeatBoard::skip_unreadable(FailedReads failed) {
  const bool store_works = co_await can_read_another_note(failed);
  if (!store_works) {
    unreadable_.clear();
    co_return fail(failed.begin()->second);
  }
  Result<void> read;
  const std::chrono::nanoseconds now = seams_.clock.now();
  for (const auto& [name, error] : failed) {
    UnreadableObject& object = unreadable_.try_emplace(name, UnreadableObject{now}).first->second;
    // A missing permission lasts. Another error may be a lost request, so it gets time to pass.
    if (error.code() != ErrorCode::kPermission && now - object.since < timeout() / 2) {
      read = fail(error);
      continue;
    }
    if (name == kPauseObject) pause_ = {};
    if (std::exchange(object.is_skipped, true)) continue;
    seams_.log(LogLevel::kWarning,
               fmt::format("elections: {}; the object {} is ignored", error.text(), name));
  }
  co_return read;
}

Task<bool> HeartbeatBoard::can_read_another_note(const FailedReads& failed) {
  Uuid process = own_;
  // An operator's command has no note of its own.
  for (const auto& [other, heard] : notes_)
    if (process.is_nil() && !failed.contains(note_object(other))) process = other;
  if (process.is_nil()) co_return false;
  const Result<StoreBytes> note = co_await store_->get(note_object(process), StoreRead::kAny);
  co_return note.has_value();
}

// Ignores an object with an unknown name, a torn object, and the note of another journal.
Task<Result<void>> HeartbeatBoard::read_object(std::string name) {
  const bool is_note = uuid_from_hex(name.substr(name.find('/') + 1)).has_value();
  if (!is_note && name != kPauseObject && name != kOperatorRequestObject) co_return ok();
  Result<StoreBytes> bytes = co_await store_->get(name, StoreRead::kAny);
  // The read may have met a write in place. A command must not miss a replica because of that.
  if (files_ && bytes && !sealed_lines(as_text(*bytes)))
    bytes = co_await store_->get(name, StoreRead::kAny);
  if (!bytes) {
    const ErrorCode code = bytes.error().code();
    if (code != ErrorCode::kNotFound && code != ErrorCode::kDamaged) co_return fail(bytes.error());
    if (name == kPauseObject) pause_ = {};
  } else if (name == kPauseObject) {
    pause_ = decode_pause(*bytes).value_or(pause_);
  } else if (name == kOperatorRequestObject) {
    operator_request_ = decode_operator_request(*bytes);
  } else if (std::optional<HeartbeatObject> note = decode_note(*bytes)) {
    if (name == note_object(note->replica.id)) hear(std::move(*note));
  }
  co_return ok();
}

void HeartbeatBoard::hear(HeartbeatObject note) {
  const bool is_ours = note.namespace_id == place_.namespace_id && note.lineage == place_.lineage;
  if (!is_ours && !place_.namespace_id.is_nil()) return;
  const auto [known, is_new] = notes_.try_emplace(note.replica.id);
  if (!is_new && note.counter <= known->second.note.counter) return;
  known->second = {std::move(note), seams_.clock.now(), !is_new};
}

// Listing the epochs is needless while the writer is alive: the writer makes fencing checks itself,
// and its note shows when it has found a newer epoch.
bool HeartbeatBoard::may_miss_an_epoch() const {
  if (place_.has_one_process) return false;
  const SeenHeartbeat* last = writer();
  if (last == nullptr || !last->note.is_active()) return true;
  if (seams_.clock.now() - last->heard_at > lease_of(*last) / 2) return true;
  return std::ranges::any_of(
      notes_, [this](const auto& known) { return known.second.note.replica.epoch > claimed_; });
}

Task<Result<void>> HeartbeatBoard::read_epochs() {
  // Include the highest known epoch in the listing, because a store may show a claim that then
  // vanishes.
  std::uint64_t below = std::max<std::uint64_t>(claimed_.value, 1) - 1;
  CO_ASSIGN_OR_RETURN(const StoreNames names,
                      co_await store_->list(kEpochsFolder, stored_number(below)));
  for (const std::string& name : names)
    below = std::max(below, parse_stored_number(name).value_or(0));
  claimed_ = Epoch{below};
  co_return ok();
}

// --- What the notes say ---

std::chrono::nanoseconds HeartbeatBoard::lease_of(const SeenHeartbeat& heard) const {
  return std::max(place_.lease, heard.note.lease);
}

bool HeartbeatBoard::is_there(const SeenHeartbeat& heard) const {
  return !heard.note.left && seams_.clock.now() - heard.heard_at < lease_of(heard);
}

const SeenHeartbeat* HeartbeatBoard::writer() const {
  if (place_.has_one_process && !notes_.empty()) {
    // The board may still know the note of the process before.
    const auto freshness = [](const auto& known) {
      return std::tuple(known.second.heard_at, known.second.note.wall_us);
    };
    return &std::ranges::max_element(notes_, {}, freshness)->second;
  }
  if (claimed_.value == 0) return nullptr;
  for (const auto& [process, heard] : notes_)
    if (heard.note.replica.epoch == claimed_) return &heard;
  return nullptr;
}

std::vector<const SeenHeartbeat*> HeartbeatBoard::replicas() const {
  std::vector<const SeenHeartbeat*> there;
  for (const auto& [process, heard] : notes_)
    if (is_there(heard) && !heard.note.replica.name.empty() && heard.note.replica.is_listed())
      there.push_back(&heard);
  std::ranges::stable_sort(there, [](const SeenHeartbeat* a, const SeenHeartbeat* b) {
    return std::tie(a->note.replica.name, b->heard_at) <
           std::tie(b->note.replica.name, a->heard_at);
  });
  return there;
}

std::vector<wire::ReplicaInfo> HeartbeatBoard::away() const {
  std::map<std::string, wire::ReplicaInfo> by_name;
  for (const auto& [process, heard] : notes_) {
    if (is_there(heard) || heard.note.replica.name.empty() || heard.note.replica.is_engine)
      continue;
    wire::ReplicaInfo& last = by_name[heard.note.replica.name];
    if (heard.note.wall_us < last.since_wall_us) continue;
    last = heard.note.replica;
    last.since_wall_us = heard.note.wall_us;
  }
  std::vector<wire::ReplicaInfo> all;
  all.reserve(by_name.size());
  for (auto& [name, replica] : by_name) all.push_back(std::move(replica));
  return all;
}

}  // namespace varve
