#include "library/records/message_shape.h"

#include <capnp/any.h>
#include <capnp/message.h>
#include <fmt/format.h>
#include <kj/exception.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "varve/capnp.h"

namespace varve {
namespace {

// One walk through one message. Positions count its words.
class ShapeWalk {
 public:
  // Both may be null. The walk clears the residue in `copy`, which has the message's bytes.
  ShapeWalk(const ShapeTable& table, Bytes message, std::string* why, kj::byte* copy = nullptr,
            bool only_root = false)
      : table_(table),
        message_(message),
        words_(message.size() / 8),
        unread_(words_),
        why_(why),
        copy_(copy),
        only_root_(only_root) {}

  bool has_met_residue() const { return has_met_residue_; }

  Fit run() {
    const Step root{nullptr, table_.name, 0};
    if (message_.size() % 8 != 0 || !take(0, 1)) return Fit::kMalformed;
    follow(0, {Kind::kStruct, 0}, root);
    return worst_;
  }

 private:
  using Encoding = ShapeTable::Encoding;
  using Kind = ShapeTable::Target::Kind;

  // The way from the root.
  struct Step {
    const Step* before;
    std::string_view name;
    unsigned depth;
  };
  // A struct, or an element of a list.
  struct Body {
    std::uint64_t data_offset = 0;  // in bytes
    std::uint64_t data_bytes = 0;
    std::uint64_t pointers = 0;
    std::uint64_t pointer_count = 0;
  };
  struct List {
    Encoding encoding = Encoding::kVoid;
    std::uint64_t count = 0;
    std::uint64_t step_bytes = 0;
    Body first;
  };

  // --- Reading ---

  std::uint64_t word(std::uint64_t at) const {
    std::uint64_t value = 0;
    std::memcpy(&value, message_.data() + 8 * at, 8);
    return value;
  }
  // A struct may end before a field, which is zero then.
  std::uint64_t data_word(const Body& body, std::uint64_t index) const {
    std::uint64_t value = 0;
    const std::byte* data = message_.data() + body.data_offset;
    if (8 * index + 8 <= body.data_bytes)
      std::memcpy(&value, data + 8 * index, 8);
    else if (8 * index < body.data_bytes)
      std::memcpy(&value, data + 8 * index, body.data_bytes - 8 * index);
    return value;
  }
  std::uint16_t sixteen_bits(const Body& body, std::uint32_t offset) const {
    return static_cast<std::uint16_t>(data_word(body, offset / 4) >> (offset % 4 * 16));
  }
  bool is_set(const Body& body, std::uint64_t pointer) const {
    return pointer < body.pointer_count && word(body.pointers + pointer) != 0;
  }
  // Parts that overlap use up the words, so no message makes more work than it is long.
  bool take(std::uint64_t at, std::uint64_t words) {
    if (at > words_ || words > words_ - at || words > unread_) return malformed();
    unread_ -= words;
    return true;
  }
  static Body struct_at(std::uint64_t at, std::uint64_t sizes) {
    const std::uint64_t data_words = sizes >> 32 & 0xffff;
    return {8 * at, 8 * data_words, at + data_words, sizes >> 48};
  }

  bool read_list(std::uint64_t at, std::uint64_t pointer, List& list) {
    list.encoding = static_cast<Encoding>(pointer >> 32 & 7);
    list.count = pointer >> 35;
    if (list.encoding == Encoding::kVoid) return take(at, 0);
    if (list.encoding == Encoding::kBit) return take(at, (list.count + 63) / 64);
    if (list.encoding == Encoding::kPointer) {
      list.step_bytes = 8;
      list.first = {8 * at, 0, at, 1};
      return take(at, list.count);
    }
    if (list.encoding != Encoding::kStruct) {
      list.step_bytes = std::uint64_t{1} << (static_cast<unsigned>(list.encoding) - 2);
      list.first = {8 * at, list.step_bytes, 0, 0};
      return take(at, (list.count * list.step_bytes + 7) / 8);
    }
    const std::uint64_t words = list.count;
    if (!take(at, words + 1)) return false;
    const std::uint64_t tag = word(at);
    list.count = (tag & UINT32_MAX) >> 2;
    list.first = struct_at(at + 1, tag);
    list.step_bytes = list.first.data_bytes + 8 * list.first.pointer_count;
    return ((tag & 3) == 0 && list.count * list.step_bytes <= 8 * words) || malformed();
  }

  // --- Judging ---

  void follow(std::uint64_t from, ShapeTable::Target wanted, const Step& step) {
    const std::uint64_t pointer = word(from);
    if (pointer == 0 || worst_ == Fit::kMalformed || (only_root_ && step.depth > 0)) return;
    if ((pointer & 2) != 0 || step.depth > kShapeDepthMax) return void(malformed());
    const std::int64_t offset = static_cast<std::int32_t>(pointer) >> 2;
    const std::uint64_t at = from + 1 + static_cast<std::uint64_t>(offset);
    if ((pointer & 1) != 0) {
      if (List list; read_list(at, pointer, list)) judge_list(list, wanted, step);
      return;
    }
    const Body body = struct_at(at, pointer);
    if (!take(at, body.data_bytes / 8 + body.pointer_count)) return;
    if (wanted.kind == Kind::kStruct) return judge_struct(body, table_.structs[wanted.index], step);
    if (wanted.kind != Kind::kAny && wanted.kind != Kind::kAnyStruct) other_type(step);
    follow_blindly(body, 0, step);
  }

  // What the schema does not describe must still be well formed.
  void follow_blindly(const Body& body, std::uint64_t first, const Step& step) {
    for (std::uint64_t i = first; i < body.pointer_count; ++i)
      follow(body.pointers + i, {}, {&step, "", step.depth + 1});
  }

  void judge_list(const List& list, ShapeTable::Target wanted, const Step& step) {
    const bool has_type = is_of_type(list, wanted);
    if (!has_type) other_type(step);
    const ShapeTable::Struct* element =
        has_type && wanted.kind == Kind::kList ? &table_.structs[wanted.index] : nullptr;
    const bool plain_numbers = element != nullptr && element->group == 0 &&
                               element->encoding == list.encoding &&
                               list.encoding != Encoding::kStruct;
    if (list.step_bytes == 0 || plain_numbers) return;
    if (element == nullptr && list.first.pointer_count == 0) return;
    Body body = list.first;
    for (std::uint64_t i = 0; i < list.count; ++i) {
      if (element != nullptr)
        judge_struct(body, *element, step);
      else
        follow_blindly(body, 0, step);
      body.data_offset += list.step_bytes;
      body.pointers += list.step_bytes / 8;
    }
  }

  // A list of numbers or pointers may become one of structs that begin with such a field.
  bool is_of_type(const List& list, ShapeTable::Target wanted) const {
    if (wanted.kind == Kind::kAny || wanted.kind == Kind::kAnyList) return true;
    if (wanted.kind == Kind::kData) return list.encoding == Encoding::kByte;
    if (wanted.kind == Kind::kText)
      return list.encoding == Encoding::kByte && list.count > 0 &&
             message_[list.first.data_offset + list.count - 1] == std::byte{0};
    if (wanted.kind != Kind::kList) return false;
    const Encoding declared = table_.structs[wanted.index].encoding;
    if (declared == list.encoding) return true;
    if (declared == Encoding::kBit || list.encoding == Encoding::kBit) return false;
    if (declared == Encoding::kStruct) return true;
    if (list.encoding != Encoding::kStruct) return false;
    if (declared == Encoding::kVoid) return true;
    return declared == Encoding::kPointer ? list.first.pointer_count > 0
                                          : list.first.data_bytes > 0;
  }

  void judge_struct(const Body& body, const ShapeTable::Struct& type, const Step& step) {
    bool is_unknown = false;
    for (std::uint64_t i = 0; 8 * i < body.data_bytes; ++i)
      is_unknown |=
          (data_word(body, i) & ~(i < type.known_bits.size() ? type.known_bits[i] : 0)) != 0;
    for (std::uint64_t i = type.pointer_count; i < body.pointer_count; ++i)
      is_unknown |= is_set(body, i);
    if (is_unknown) {
      note(Fit::kUnknownField, step, "has an unknown field");
      follow_blindly(body, type.pointer_count, step);
    }
    judge_group(body, table_.groups[type.group], step);
  }

  void judge_group(const Body& body, const ShapeTable::Group& group, const Step& step) {
    for (const ShapeTable::EnumField& field : group.enums) {
      const std::uint32_t value = sixteen_bits(body, field.offset) ^ field.usual;
      if (value >= field.enumerants)
        note(Fit::kUnknownValue, {&step, field.name, step.depth},
             fmt::format("has the unknown enumerant {}", value));
    }
    for (const ShapeTable::PointerField& field : group.pointers)
      if (field.offset < body.pointer_count)
        follow(body.pointers + field.offset, field.target, {&step, field.name, step.depth + 1});
    for (const ShapeTable::Union& one : group.unions) judge_union(body, one, step);
  }

  void judge_union(const Body& body, const ShapeTable::Union& one, const Step& step) {
    const std::uint16_t number = sixteen_bits(body, one.offset);
    if (number >= one.members.size()) {
      note(Fit::kUnknownValue, step, fmt::format("has the unknown member {} of a union", number));
      follow_unused(body, one.pointers, step);
      return;
    }
    const ShapeTable::Member& member = one.members[number];
    bool has_more = follow_unused(body, member.other_pointers, step);
    for (const ShapeTable::Bits& bits : member.other_bits)
      has_more |= (data_word(body, bits.word) & bits.mask) != 0;
    if (has_more) {
      note(member.is_group ? Fit::kResidueInGroup : Fit::kResidue, step,
           "has an unknown field, or the value of a union's member that was set before another");
      has_met_residue_ = true;
      if (copy_ != nullptr) clear_others(body, member);
    }
    judge_group(body, table_.groups[member.group], step);
  }

  void clear_others(const Body& body, const ShapeTable::Member& member) {
    for (const std::uint32_t pointer : member.other_pointers)
      if (pointer < body.pointer_count) std::memset(copy_ + 8 * (body.pointers + pointer), 0, 8);
    for (const ShapeTable::Bits& bits : member.other_bits) {
      const std::uint64_t first = std::uint64_t{8} * bits.word;
      for (std::uint64_t i = 0; i < 8 && first + i < body.data_bytes; ++i)
        copy_[body.data_offset + first + i] &= static_cast<kj::byte>(~(bits.mask >> (8 * i)));
    }
  }

  // True: one of them is set.
  bool follow_unused(const Body& body, const std::vector<std::uint32_t>& pointers,
                     const Step& step) {
    bool any = false;
    for (const std::uint32_t pointer : pointers) {
      if (!is_set(body, pointer)) continue;
      any = true;
      follow(body.pointers + pointer, {}, {&step, "", step.depth + 1});
    }
    return any;
  }

  // --- Findings ---

  void other_type(const Step& step) { note(Fit::kUnknownValue, step, "has another type"); }
  bool malformed() {
    worst_ = Fit::kMalformed;
    return false;
  }
  void note(Fit fit, const Step& step, std::string_view what) {
    if (fit <= worst_) return;
    worst_ = fit;
    if (why_ == nullptr) return;
    *why_ = fmt::format(" {}", what);
    for (const Step* at = &step; at != nullptr; at = at->before)
      if (!at->name.empty())
        why_->insert(0, fmt::format("{}{}", at->before == nullptr ? "" : ".", at->name));
  }

  const ShapeTable& table_;
  const Bytes message_;
  const std::uint64_t words_;
  std::uint64_t unread_;
  std::string* const why_;
  kj::byte* const copy_;
  const bool only_root_;  // the walk follows no pointer of the root
  Fit worst_ = Fit::kFits;
  bool has_met_residue_ = false;
};

bool has_room_for_residue(const ShapeTable& table) {
  for (const ShapeTable::Group& group : table.groups)
    for (const ShapeTable::Union& one : group.unions)
      for (const ShapeTable::Member& member : one.members)
        if (!member.other_bits.empty() || !member.other_pointers.empty()) return true;
  return false;
}

std::uint64_t digest_of_table(const ShapeTable& table) {
  std::vector<std::uint64_t> all;
  const auto add = [&](auto... numbers) {
    (all.push_back(static_cast<std::uint64_t>(numbers)), ...);
  };
  for (const ShapeTable::Struct& one : table.structs) {
    add(one.encoding, one.pointer_count, one.group, one.known_bits.size());
    for (const std::uint64_t bits : one.known_bits) add(bits);
  }
  for (const ShapeTable::Group& group : table.groups) {
    add(group.pointers.size(), group.enums.size(), group.unions.size());
    for (const auto& field : group.pointers)
      add(field.offset, field.target.kind, field.target.index);
    for (const auto& field : group.enums) add(field.offset, field.usual, field.enumerants);
    for (const ShapeTable::Union& one : group.unions) {
      add(one.offset, one.members.size());
      for (const ShapeTable::Member& member : one.members) {
        add(member.group, member.is_group, member.other_bits.size());
        for (const ShapeTable::Bits& bits : member.other_bits) add(bits.word, bits.mask);
      }
    }
  }
  return std::max<std::uint64_t>(1, digest_of(std::as_bytes(std::span(all))).low);
}

}  // namespace

std::shared_ptr<const MessageShape> MessageShape::of(std::string_view compiled,
                                                     std::uint64_t root) {
  std::optional<ShapeTable> table = make_shape_table(compiled, root);
  return table ? std::make_shared<const MessageShape>(*std::move(table)) : nullptr;
}

MessageShape::MessageShape(ShapeTable table)
    : table_(std::move(table)),
      digest_(digest_of_table(table_)),
      can_have_residue_(has_room_for_residue(table_)) {}

Fit MessageShape::fit_of(Bytes message) const {
  return ShapeWalk(table_, message, nullptr).run();
}

kj::Array<capnp::word> MessageShape::without_residue(Bytes message, bool only_root) const {
  if (!can_have_residue_) return nullptr;
  ShapeWalk look(table_, message, nullptr, nullptr, only_root);
  if (look.run() == Fit::kMalformed || !look.has_met_residue()) return nullptr;
  auto copy = kj::heapArray<capnp::word>(message.size() / sizeof(capnp::word));
  std::memcpy(copy.asBytes().begin(), message.data(), message.size());
  ShapeWalk(table_, message, nullptr, copy.asBytes().begin(), only_root).run();
  // The walk has shown that no two parts overlap.
  MessageView cleared(bytes_of_words(copy), MessageView::kUnlimited);
  try {
    return cleared.root<capnp::AnyStruct>().canonicalize();
  } catch (const kj::Exception&) {
    return nullptr;
  }
}

std::string MessageShape::misfit_of(Bytes message) const {
  std::string why;
  const Fit fit = ShapeWalk(table_, message, &why).run();
  return fit == Fit::kMalformed ? "it is malformed" : why;
}

}  // namespace varve
