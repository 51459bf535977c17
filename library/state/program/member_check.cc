#include "library/state/program/member_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <boost/core/demangle.hpp>
#include <cstdint>
#include <span>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "library/records/map_set.h"

namespace varve {
namespace {

using detail::ObjectBytes;

// Strikes out the bytes of a state that hold no state of their own. What remains is a plain member.
class UnknownBytes {
 public:
  UnknownBytes(const RecordMaps& maps, const detail::StateLayout& layout)
      : object_(layout.object.first, layout.object.bytes),
        unknown_(layout.value_bits, layout.value_bits + object_.size()),
        own_table_(load_as<std::uint64_t>(Bytes(ObjectBytes::of(maps).first, kWord))),
        members_(detail::MapSet::of(maps).members()) {
    for (const ObjectBytes member : members_) strike(member);
    strike(ObjectBytes::of(maps));
    strike(layout.shared_from_this);
    for (std::size_t at = 0; at < object_.size(); at += kWord) strike_if_empty_optional(at);
    for (std::size_t at = 0; at < object_.size(); at += kWord) strike_if_holder(at);
  }

  // The first unknown bytes that lie together; empty: there are none.
  std::pair<std::size_t, std::size_t> first_offset_and_size() const {
    const auto first = std::ranges::find_if(unknown_, [](std::byte bits) { return bits != kNone; });
    return {first - unknown_.begin(), std::find(first, unknown_.end(), kNone) - first};
  }
  const std::vector<detail::MapSet::Fixed>& fixed() const { return fixed_; }

 private:
  static constexpr std::size_t kWord = 8;
  static constexpr std::byte kNone{0};
  static constexpr std::uint64_t kBitsOfFlag = 0xff;  // a bool, and then padding

  std::uint64_t unknown_bits(std::size_t at) const {
    return at < unknown_.size() ? load_as<std::uint64_t>(Bytes(unknown_).subspan(at)) : 0;
  }

  // A member on the heap has no bytes in the object.
  void strike(ObjectBytes part) {
    const std::size_t at =
        std::bit_cast<std::uintptr_t>(part.first) - std::bit_cast<std::uintptr_t>(object_.data());
    if (at < object_.size()) std::ranges::fill(std::span(unknown_).subspan(at, part.bytes), kNone);
  }

  void fix(std::size_t at, std::size_t bytes) {
    const Bytes part = object_.subspan(at, bytes);
    fixed_.push_back({part.data(), {part.begin(), part.end()}});
    strike({part.data(), bytes});
  }

  // See detail::EndOfMember.
  void strike_if_empty_optional(std::size_t at) {
    const std::uint64_t bits = unknown_bits(at);
    const std::size_t bytes = kWord * static_cast<std::size_t>(std::countr_one(bits >> 16U));
    const std::size_t end = at + kWord;
    if ((bits & 0xffffU) != detail::kValueBitsOfEnd || bytes > end) return;
    if (unknown_bits(end) != kBitsOfFlag) return;
    strike({&object_[end - bytes], bytes});
    fix(end, 1);
  }

  void strike_if_holder(std::size_t at) {
    const std::byte* const place = &object_[at];
    if (unknown_bits(at) == kBitsOfFlag && *place == std::byte{1}) {
      const auto ends_here = [&](ObjectBytes one) { return one.first + one.bytes == place; };
      if (std::ranges::any_of(members_, ends_here)) fix(at, 1);
    } else if (unknown_bits(at) == UINT64_MAX) {
      const auto word = load_as<std::uint64_t>(object_.subspan(at));
      const auto* const target = std::bit_cast<const std::byte*>(word);
      if (target == object_.data() || std::ranges::contains(members_, target, &ObjectBytes::first))
        fix(at, kWord);
      else if (is_table_of_base(word))
        strike({place, kWord});
    }
  }

  // A further base class with virtual functions takes one word. All tables of a class lie together.
  bool is_table_of_base(std::uint64_t word) const {
    constexpr std::uint64_t kTablesBytesMax = 2048;
    return std::max(own_table_, word) - std::min(own_table_, word) < kTablesBytesMax;
  }

  const Bytes object_;
  std::vector<std::byte> unknown_;  // a bit for each bit of the object
  const std::uint64_t own_table_;
  const std::vector<ObjectBytes>& members_;
  std::vector<detail::MapSet::Fixed> fixed_;
};

}  // namespace

Result<void> check_members(const StateMachine& machine) {
  const auto* const maps = dynamic_cast<const RecordMaps*>(&machine);
  if (maps == nullptr) return ok();
  const detail::StateLayout& layout = detail::MachineHooks::of(machine).layout;
  const std::string name = boost::core::demangle(typeid(machine).name());
  if (layout.object.first == nullptr)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("Varve sees {0} only as a base class, so it cannot check that an image "
                            "holds each member. Pass the state as its own class, or make it with "
                            "`varve::make_state<{0}>(...)`",
                            name));
  if (layout.value_bits == nullptr) return ok();  // see detail::value_bits_of()
  const UnknownBytes unknown(*maps, layout);
  detail::MapSet::of(*maps).set_fixed(unknown.fixed());
  const auto [offset, bytes] = unknown.first_offset_and_size();
  if (bytes == 0) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} has a member that no image holds, so a restart would lose its "
                          "changes: {} bytes at offset {} of {}. Keep state in a "
                          "varve::RecordValue or a map. Declare a setting, or what finish_load() "
                          "rebuilds, as `varve::Transient<T> name{{*this}}` (varve/transient.h), "
                          "and use it as *name. Hold a map that may be absent in a std::optional",
                          name, bytes, offset, layout.object.bytes));
}

}  // namespace varve
