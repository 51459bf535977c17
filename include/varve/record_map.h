// A map of Cap'n Proto records: a part of a state machine that is a RecordState (see
// varve/record_state.h). varve/record_reading.h has the functions that read it, and its keys.
//
//   varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
//
//   jobs.put(job);
//   if (const auto job = jobs.find(7)) run(job->getCommand());
//   jobs.change(7, [](Job::Builder job) { job.setState(JobState::RUNNING); });
//   for (const Job::Reader job : jobs) ...
//
// A change that throws, in its function or in a key function, changes nothing.
//
// Owns:    the records, each in canonical form: equal states give equal images.
// Threads: the state machine's ("varve-loop"); on others the map throws std::logic_error. in()
//          gives frozen records to any thread.
#pragma once

#include <capnp/any.h>

#include <ranges>
#include <string>
#include <type_traits>
#include <utility>

#include "varve/capnp.h"
#include "varve/detail/key_function.h"
#include "varve/detail/map_of_records.h"
#include "varve/detail/whole_key.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/record_range.h"
#include "varve/record_reading.h"
#include "varve/state_machine.h"

namespace varve {

template <typename Record, auto key_of>
class RecordMap final : public Records<Record, key_of> {
 public:
  using Reader = typename Record::Reader;
  using Builder = typename Record::Builder;
  using All = Records<Record, key_of>;
  using Key = typename Records<Record, key_of>::Key;
  using Ranged = RecordRange<Reader, Key, Bytes, true>;
  static constexpr bool kIsLiveMap = true;

  // `state`: the RecordState that has this map as a member. `name`: in images and for viewers. An
  // image is loaded by the names of its maps, so a name stays as it is. A new map is empty after
  // the load of an older image.
  RecordMap(RecordMaps& state, const std::string& name)
      : All(detail::RecordSource()),
        map_(state, name, detail::check_of<Record>(),
             {All::key_function(), detail::sample_of_key<Key>(), detail::FrozenAs<All>::make},
             std::is_same_v<Key, detail::OnlyKey>) {
    this->record_source_ = map_.source();
    static_assert(sizeof(*this) == 12 * sizeof(end_));
    detail::note_member(detail::machine_of(state), *this);
  }

  // As those of Records, with the iterators of a live map.
  template <detail::NoWholeNumber = Key>
  auto from(const Key& key) const {
    return this->template from_parts<true>(detail::parts_of_key(key));
  }
  auto from(const detail::WholeKey<Key>& key) const requires detail::TakenWhole<Key> {
    return this->template from_parts<true>(key.parts);
  }

  // Inserts a copy of the record, or replaces the one with the same key.
  void put(Reader record) { map_.put(record, nullptr); }
  // The same for the result of make_message<Record>().
  void put(const MessageBytes& record) {
    (void)record.root<Record>();  // throws for a message of another struct
    map_.put_canonical(record.bytes());
  }
  // The same, but the copy is changed before it is put into the map: change(Record::Builder).
  template <typename Change>
  void put(Reader record, Change&& change) {
    const detail::ChangeOf<Record> any(std::forward<Change>(change));
    map_.put(record, &any);
  }

  // Changes the record with this key; when its key changes, it moves. False when there is none.
  // change(Record::Builder) works on a copy, which then replaces the record. So it throws
  // std::logic_error when `change` has changed or erased that record through the map; only a move
  // may erase its old key. It also throws when another record has the new key: to replace that
  // record, erase it first.
  template <detail::NoWholeNumber = Key>
  bool change(const Key& key, const detail::ChangeOf<Record>& change) {
    return map_.change(detail::parts_of_key(key), change);
  }
  bool change(const detail::WholeKey<Key>& key,
              const detail::ChangeOf<Record>& change) requires detail::TakenWhole<Key> {
    return map_.change(key.parts, change);
  }

  // False when there is none.
  template <detail::NoWholeNumber = Key>
  bool erase(const Key& key) {
    return map_.erase(detail::parts_of_key(key));
  }
  bool erase(const detail::WholeKey<Key>& key) requires detail::TakenWhole<Key> {
    return map_.erase(key.parts);
  }
  void clear() { map_.clear(); }

  // The records as they were when the state was frozen. `view`: of this state machine, or of
  // another one of the same class. Any thread.
  const Records<Record, key_of>& in(const StateView& view) const {
    return dynamic_cast<const detail::FrozenAs<All>&>(map_.in(view, 0));
  }

 private:
  template <typename, auto>
  friend class RecordIndex;
  friend class detail::TimerSet;

  detail::MapOfRecords map_;
  detail::EndOfMember<12> end_;
};

}  // namespace varve

// As for a live RecordRange.
template <typename Record, auto key_of>
inline constexpr bool std::ranges::disable_sized_range<varve::RecordMap<Record, key_of>> = true;
