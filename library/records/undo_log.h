// What one transaction has replaced in one map (protocol R150). A change appends the old record
// without a search. So a key can have several entries, of which the first counts.
//
// Threads: the state machine's.
// Bound:   when the copies have grown by a factor, only the first entry of each key stays.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "varve/detail/cell.h"
#include "varve/detail/key_parts.h"
#include "varve/types.h"

namespace varve::detail {

class UndoLog {
 public:
  struct Entry {
    BoundOfRange key;
    const std::byte* lent = nullptr;  // the old record, if the map keeps it for a Reader anyway
    std::size_t offset = 0;           // of its copy otherwise
    std::size_t bytes = 0;            // 0: the map lacked the key
  };

  // Comes before the change. Null: the map lacks the key.
  void note(KeySpan key, const Cell<Bytes>* old);
  // The oldest first.
  std::span<const Entry> entries() const { return {entries_.data(), count_}; }
  // The entries that count, in the order of their keys.
  using FirstEntries = boost::container::small_vector<const Entry*, 8>;
  FirstEntries first_of_each_key() const;
  // Empty: the map lacked the key.
  Bytes record_of(const Entry& entry) const {
    return {entry.lent != nullptr ? entry.lent : copies_.data() + entry.offset, entry.bytes};
  }
  void clear();

 private:
  static constexpr std::size_t kCompactionBytesMin = 1U << 20;

  void compact();

  std::vector<Entry> entries_;  // those from count_ on wait to be used again
  std::size_t count_ = 0;
  std::vector<std::byte> copies_;
  std::size_t compact_at_ = kCompactionBytesMin;  // bytes of copies
};

}  // namespace varve::detail
