// What stands behind a RecordRange (varve/record_range.h), whatever its records and keys are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "varve/detail/key_parts.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

struct KeyRead;

class RangeState {
 public:
  RangeState();
  explicit RangeState(const RecordSource& source);  // all keys
  RangeState(const RangeState& other);
  RangeState& operator=(const RangeState& other);
  ~RangeState();

  // Only the keys that go on with these parts. The last part may be the beginning of a text.
  void match(const KeyParts& parts, bool is_prefix);
  void match_nothing() { matches_nothing_ = true; }
  // Also all keys above those that match.
  void extend_to_end() { has_keys_above_ = true; }

  // The functions of RecordRange.
  void after(const KeyParts& key);
  void until(const KeyParts& key);
  void reverse();
  void first(std::size_t count);
  std::size_t size() const;
  bool empty() const;
  bool has_more() const;

 private:
  friend class RangeCursor;
  struct Found {
    std::size_t rank = 0;   // at which a loop begins
    std::size_t count = 0;  // without the limit
  };
  struct PageUse;
  enum class Question : std::uint8_t { kSize, kEmpty, kHasMore };

  std::size_t count_for(Question question, std::size_t limit) const;
  Found find(std::size_t limit) const;
  void note_read(KeyRead& read, std::size_t lowest, std::size_t count) const;
  void narrow(const KeyParts& key, bool from_above);
  bool includes(KeySpan key) const;

  const RecordSource* source_ = nullptr;  // of a map or a view, which outlives the range
  PrefixOfRange prefix_;
  BoundOfRange after_;
  BoundOfRange before_;
  std::size_t limit_ = SIZE_MAX;
  bool goes_backwards_ = false;
  bool matches_nothing_ = false;
  bool has_keys_above_ = false;
  bool has_start_ = false;           // after() was called
  bool turned_after_a_key_ = false;  // reversed() came after the last after()
  std::shared_ptr<PageUse> use_;     // of a page of a live map, and of its copies
};

// As MapCursor, for the records of a range.
class RangeCursor {
 public:
  RangeCursor();  // at the end
  explicit RangeCursor(const RangeState& range);

  bool at_end() const { return left_ == 0; }
  // Throws std::logic_error at the end.
  const capnp::word* record() const;
  void step();
  bool operator==(const RangeCursor& other) const;

 private:
  void start(const RangeState::Found& found);
  void advance();
  void arrive();
  const capnp::word* next_indexed_record();
  const capnp::word* present_record() const;

  RangeState rest_;
  TreeCursor at_;
  std::shared_ptr<const LoopStart> start_;  // null: of a view, or by the old rules
  std::size_t left_ = 0;
  bool at_last_ = false;  // of the records that the range had, so start_ is given up
  std::uint8_t cells_taken_ = 0;
  std::uint64_t changes_seen_ = 0;
  const capnp::word* record_ = nullptr;
  // Of an index: the cells of some entries from here on. A change of the map drops them.
  std::vector<const void*> cells_;
};

}  // namespace varve::detail
