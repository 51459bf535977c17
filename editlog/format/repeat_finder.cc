#include "editlog/format/repeat_finder.h"

#include <utility>

namespace varve {
namespace {

// As many as a replica remembers.
constexpr std::size_t kClientsOfOneMapMax = 65'536;

}  // namespace

void RepeatFinder::begin_frame(const FrameHeader& frame) {
  if (frame.first() != next_) *this = RepeatFinder();
  has_seen_all_ = has_seen_all_ && frame.first() == next_;
  next_ = frame.last().next();
}

bool RepeatFinder::had_effect(const SubmissionId& id) {
  if (is_key(id)) return true;  // a key can be used again when its time is over
  if (newer_.size() == kClientsOfOneMapMax) {
    has_seen_all_ = has_seen_all_ && older_.empty();
    older_ = std::exchange(newer_, {});
  }
  if (auto known = older_.extract(id.client.id)) newer_.insert(std::move(known));
  Numbers& seen = newer_[id.client.id];
  if (seen.first <= id.number && id.number <= seen.last) return false;
  const bool follows = id.number == seen.last + 1;
  if (!follows && has_seen_all_) return false;  // one before it is missing
  seen = {follows && seen.first > 0 ? seen.first : id.number, id.number};
  return true;
}

}  // namespace varve
