// Goes through the records of a section, one at a time, and can go back.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "tools/image/image_section.h"

namespace varve {

class SectionCursor {
 public:
  // The cursor uses the reader of the section, which outlives the cursor.
  explicit SectionCursor(ImageSection& section)
      : section_(section), place_{.chunk = section.entry().first_chunk} {}

  bool at_end() const {
    return place_.chunk == section_.entry().first_chunk + section_.entry().chunks;
  }
  RecordPlace place() const { return place_; }
  // False: load() must come before record().
  bool is_loaded() const { return is_loaded_; }
  Task<Result<void>> load() {
    while (!is_loaded_ && !at_end()) {
      CO_TRY(co_await section_.reader().load(place_.chunk));
      is_loaded_ = true;
      leave_chunk_at_its_end();
    }
    co_return ok();
  }
  Bytes record() const { return section_.reader().records().record(place_.index); }
  void step() {
    ++place_.index;
    leave_chunk_at_its_end();
  }
  void go_to(RecordPlace place) {
    is_loaded_ = is_loaded_ && place.chunk == place_.chunk;
    place_ = place;
  }

 private:
  void leave_chunk_at_its_end() {
    if (place_.index == section_.reader().records().count()) go_to({.chunk = place_.chunk + 1});
  }

  ImageSection& section_;
  RecordPlace place_;
  bool is_loaded_ = false;
};

}  // namespace varve
