#include "library/state/member_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/core/demangle.hpp>
#include <cstdint>
#include <cstring>
#include <typeinfo>
#include <vector>

#include "base/result.h"
#include "library/records/map_set.h"

namespace varve {
namespace {

using detail::ObjectBytes;

std::uintptr_t word_at(const std::byte* place) {
  std::uintptr_t word = 0;
  std::memcpy(&word, place, sizeof(word));
  return word;
}

// A further base class with virtual functions takes one word. All tables of one class lie together.
bool is_table_of_base(const std::byte* place, const RecordMaps& maps) {
  constexpr std::uintptr_t kTablesBytesMax = 2048;
  const std::uintptr_t own = word_at(reinterpret_cast<const std::byte*>(&maps));
  return std::max(own, word_at(place)) - std::min(own, word_at(place)) < kTablesBytesMax;
}

}  // namespace

Result<void> check_members(const StateMachine& machine) {
  const auto* const maps = dynamic_cast<const RecordMaps*>(&machine);
  const ObjectBytes object = detail::MachineHooks::of(machine).object;
  if (maps == nullptr || object.bytes <= sizeof(RecordMaps)) return ok();
  const std::byte* const end = object.first + object.bytes;
  std::vector<ObjectBytes> known = detail::MapSet::of(*maps).members();
  known.push_back(ObjectBytes::of(*maps));
  std::erase_if(known,
                [&](ObjectBytes one) { return one.first < object.first || one.first >= end; });
  std::ranges::sort(known, {}, &ObjectBytes::first);
  known.push_back({end, 0, std::ranges::max(known, {}, &ObjectBytes::alignment).alignment});

  const std::byte* next = object.first;
  for (const ObjectBytes& member : known) {
    const auto gap = [&] { return static_cast<std::size_t>(member.first - next); };
    while (next < member.first && is_table_of_base(next, *maps)) next += sizeof(void*);
    // A smaller gap is padding.
    if (next < member.first && gap() >= member.alignment)
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format(
              "{} has a member that no image holds, so a restart would lose its changes: {} "
              "bytes at offset {}, {}. Keep state in a varve::RecordValue or a map. "
              "Declare a setting, or what finish_load() rebuilds, as "
              "`varve::Transient<T> name{{*this}}` (varve/transient.h), and use it as *name. "
              "If those bytes are no state, as in a base class or in the holder of a map, "
              "start with `static_cast<varve::StateMachine&>(state)`",
              boost::core::demangle(typeid(machine).name()), gap(), next - object.first,
              member.first == end ? "at the end" : "before a map or another Varve member"));
    next = std::max(next, member.first + member.bytes);
  }
  return ok();
}

}  // namespace varve
