#include "journal/view/found_log.h"

#include <algorithm>
#include <map>

namespace varve {

LogPosition RemoteLog::start() const {
  return std::ranges::min_element(copies, {}, [](const Copy& c) { return c.start.txid; })->start;
}

LogPosition RemoteLog::committed() const {
  const auto txid_of = [](const Copy& copy) { return copy.committed.txid; };
  return std::ranges::max_element(copies, {}, txid_of)->committed;
}

std::vector<SegmentInfo> RemoteLog::segments() const {
  std::map<TxId, SegmentInfo> by_first;
  for (const Copy& copy : copies) {
    for (SegmentInfo segment : copy.segments) {
      segment.last = std::min(segment.last, copy.committed.txid);
      if (segment.last < segment.name.first || segment.last <= copy.start.txid) continue;
      SegmentInfo& longest = by_first[segment.name.first];
      if (segment.last > longest.last) longest = segment;
    }
  }
  std::vector<SegmentInfo> all;
  all.reserve(by_first.size());
  for (const auto& [first, segment] : by_first) all.push_back(segment);
  return all;
}

}  // namespace varve
