#include "journal/quorum/reader/quorum_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "journal/wire/outage_log.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskAgain = std::chrono::milliseconds(20);
// The pause before a member is asked again that failed at this very place before.
constexpr std::chrono::nanoseconds kReadAgain = std::chrono::milliseconds(250);

std::vector<FrameView> views_of(const std::vector<FramePtr>& frames) {
  std::vector<FrameView> views;
  for (const FramePtr& frame : frames) views.push_back({&frame->header(), frame->body(), frame});
  return views;
}

}  // namespace

void QuorumReader::begin_with(const std::string& address) {
  const std::vector<std::string> addresses = members_.addresses();
  next_member_ =
      static_cast<std::size_t>(std::ranges::find(addresses, address) - addresses.begin());
}

Task<Result<std::vector<FrameView>>> QuorumReader::next() {
  std::size_t idle = 0;
  const auto until = seams_.clock.now() + options_.open_patience;
  while (at_.txid < members_.known_committed()) {
    auto frames = co_await take(false);
    if (!frames || !frames->empty()) co_return kj::mv(frames);
    // This member does not know that more is committed: its disk hangs, or no writer has told it.
    // Another member may know.
    const bool all_asked = ++idle > members_.addresses().size();
    if (all_asked && members_.writer() == nullptr) break;
    if (all_asked && seams_.clock.now() >= until) co_return fail(nobody_gives_it());
    stream_ = nullptr;
    ++next_member_;
  }
  co_return std::vector<FrameView>();
}

Task<Result<std::vector<FrameView>>> QuorumReader::follow() {
  co_return co_await take(true);
}

Task<Result<std::vector<FrameView>>> QuorumReader::take(bool wait) {
  auto until = seams_.clock.now() + options_.open_patience;
  bool has_failed = false;
  while (true) {
    if (stream_.get() == nullptr) CO_TRY(co_await ensure_stream(until));
    auto frames = co_await stream_->next();
    if (!frames) {
      co_await leave(frames.error());
      // Another member has purged these frames, so a newer image replaces the corrupt ones.
      if (purged_ && frames.error().code() == ErrorCode::kDamaged) co_return fail(*purged_);
      // This process may have been suspended. So it asks the members again before it gives up.
      if (has_failed && seams_.clock.now() >= until) co_return fail(nobody_gives_it());
      has_failed = true;
      continue;
    }
    has_failed = false;
    until = seams_.clock.now() + options_.open_patience;
    members_.note_committed(std::min(stream_->node_committed(), stream_->position().txid));
    if (frames->empty() && wait) {
      // There is nothing new, or this member does not hear of it: another one may know more.
      if (seams_.clock.now() - heard_ > options_.read_patience &&
          (purged_ || !may_be_behind || may_be_behind(at_.txid))) {
        stream_ = nullptr;
        ++next_member_;
        heard_ = seams_.clock.now();
        // Another member has purged the next frames, so they exist; this one does not hear of them.
        if (purged_) co_return fail(*purged_);
        co_await members_.look_again();  // all members that are known may have been removed
      }
      continue;
    }
    heard_ = seams_.clock.now();
    purged_.reset();
    if (!frames->empty()) troubles_.clear();
    at_ = stream_->position();
    co_return views_of(*frames);
  }
}

// Goes on with another member. When this one has failed at this place before, there is a pause
// first: meanwhile a damaged copy may be mended, or a member may come back.
Task<void> QuorumReader::leave(Error why) {
  const std::string address = stream_->address();
  const bool again = troubles_.contains(address);
  note_trouble(address, why);
  stream_ = nullptr;
  ++next_member_;
  ++changes_;
  if (again) co_await seams_.clock.after(kReadAgain);
}

// Logged once for each member and place.
void QuorumReader::note_trouble(const std::string& address, const Error& why) {
  const auto known = troubles_.find(address);
  if (known == troubles_.end() && !is_lost_connection(why))
    seams_.log(LogLevel::kInfo,
               fmt::format("reading continues with another member: {}", why.text()));
  troubles_.insert_or_assign(address, why);
}

Error QuorumReader::nobody_gives_it() const {
  std::string said;
  bool damaged = true;
  for (const std::string& address : members_.addresses()) {
    const auto trouble = troubles_.find(address);
    damaged =
        damaged && trouble != troubles_.end() && trouble->second.code() == ErrorCode::kDamaged;
    if (trouble != troubles_.end()) said += fmt::format(" {};", trouble->second.text());
  }
  if (damaged && !said.empty())
    return Error(ErrorCode::kDamaged,
                 fmt::format("reading the log after txid {}: what follows is corrupt on every "
                             "member; put a good copy of one of these "
                             "files back, or start from an image above it:{}",
                             at_.txid.value, said));
  return Error(
      ErrorCode::kIo,
      fmt::format(
          "reading the log after txid {}: up to txid {} is committed, and no member gives it:{}",
          at_.txid.value, members_.known_committed().value, said));
}

// Asks the members in turn until one opens a stream. A member that lacks the frames now may have
// them in the next round.
Task<Result<void>> QuorumReader::ensure_stream(std::chrono::nanoseconds until) {
  while (true) {
    std::string problems;
    bool purged_everywhere = true;
    std::size_t forbidding = 0;
    const std::vector<std::string> addresses = members_.addresses();
    for (std::size_t asked = 0; asked < addresses.size(); ++asked) {
      const std::string address = addresses[next_member_ % addresses.size()];
      std::vector<LogPosition> after{at_};
      auto opened =
          co_await FrameStream::open(seams_, address, members_.journal(), std::move(after),
                                     LogPosition{}, options_.read_patience);
      if (opened) {
        stream_ = kj::mv(*opened);
        co_return ok();
      }
      problems += fmt::format(" {};", opened.error().text());
      troubles_.insert_or_assign(address, opened.error());
      // All members have the same committed frames, so the reader is of another history. Or the
      // address leads to another journal by now.
      if (opened.error().code() == ErrorCode::kForeign) {
        co_await members_.look_at(address);
        if (members_.serves(address)) co_return fail(ErrorCode::kDamaged, opened.error().text());
      }
      const bool is_missing = opened.error().code() == ErrorCode::kNotFound;
      purged_everywhere = purged_everywhere && is_missing;
      if (opened.error().code() == ErrorCode::kPermission) ++forbidding;
      // A removed node may know the new members. A node that has purged knows the new start.
      if (opened.error().code() == ErrorCode::kRefused || is_missing)
        co_await members_.look_at(address);
      // No cause crosses the wire, and a node without a copy of the journal says kNotFound too.
      if (is_missing && members_.serves(address))
        purged_ = Error(ErrorCode::kNotFound, opened.error().text(), ErrorCause::kPurged);
      else if (is_missing && !purged_)
        purged_ = opened.error();
      ++next_member_;
    }
    // A member that is down would refuse this reader too, so a majority decides.
    if (2 * forbidding > addresses.size())
      co_return fail(ErrorCode::kPermission,
                     fmt::format("reading the log after txid {}:{}", at_.txid.value, problems));
    // A member that does not answer may still have the frames. We wait for it, but not for ever:
    // the others purged them by their writer's order.
    const bool late = seams_.clock.now() >= until;
    if (purged_everywhere || (late && purged_))
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("reading the log after txid {}:{}", at_.txid.value, problems),
                     purged_ ? purged_->cause() : ErrorCause::kNone);
    if (late) co_return fail(nobody_gives_it());
    co_await seams_.clock.after(kAskAgain);
  }
}

}  // namespace varve
