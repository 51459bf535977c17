// One record in the state, such as a counter or the settings. Images hold a value, unlike a plain
// member.
//
//   varve::RecordValue<Counters> counters{*this, "counters"};
//
//   counters.change([](Counters::Builder next) { next.setLastJob(next.getLastJob() + 1); });
//
// Threads, the name, and how long a Reader is valid: as RecordMap.
#pragma once

#include <string>
#include <utility>

#include "varve/record_map.h"

namespace varve {

template <typename Record>
class RecordValue {
 public:
  using Reader = typename Record::Reader;

  RecordValue(RecordMaps& state, const std::string& name) : map_(state, name) {}

  // Before the first change each field has its default.
  Reader get() const { return map_.find(detail::OnlyKey()).value_or(Reader()); }
  Reader in(const StateView& view) const {
    return map_.in(view).find(detail::OnlyKey()).value_or(Reader());
  }

  void set(Reader record) { map_.put(record); }
  template <typename Change>
  void change(Change&& change) {
    map_.change(detail::OnlyKey(), std::forward<Change>(change));
  }

 private:
  static detail::OnlyKey key_of(Reader /*record*/) { return {}; }

  RecordMap<Record, &RecordValue::key_of> map_;
};

}  // namespace varve
