// What a map, an index or all maps of a state hold in memory.
#pragma once

#include <cstdint>

namespace varve::detail {

struct MapUsage {
  std::uint64_t records = 0;
  std::uint64_t record_bytes = 0;       // their encoded size
  std::uint64_t old_bytes = 0;          // of nodes and records that are kept for views
  std::uint64_t newest_view_bytes = 0;  // that the newest view has come to keep, also by clear()
  bool can_reclaim = false;             // some old bytes belong to views that have ended

  MapUsage& operator+=(const MapUsage& more) {
    records += more.records;
    record_bytes += more.record_bytes;
    old_bytes += more.old_bytes;
    newest_view_bytes += more.newest_view_bytes;
    can_reclaim = can_reclaim || more.can_reclaim;
    return *this;
  }
};

}  // namespace varve::detail
