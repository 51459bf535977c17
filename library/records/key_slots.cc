#include "library/records/key_slots.h"

#include <span>

#include "base/check.h"
#include "library/records/record_cells.h"

namespace varve::detail {
namespace {

constexpr std::size_t kInWordBytesMax = 7;
constexpr std::size_t kInRecordBytesMax = 0x7fff;
constexpr std::uint64_t kInKeptRecord = 5;

std::uint64_t word_of_text(const KeyPart& text, Generation born) {
  if (text.is_in_record)
    return reinterpret_cast<std::uintptr_t>(text.address) << 16U | std::uint64_t{text.bytes} << 1U;
  if (text.bytes > kInWordBytesMax)
    return reinterpret_cast<std::uintptr_t>(
               Cell<Bytes>::make(std::as_bytes(std::span(text_of(text))), born)) +
           1;
  std::uint64_t word = 0;
  std::memcpy(&word, text.address, text.bytes);
  return word << 8U | text.bytes << 2U | 3U;
}

// Calls visit(the cell, how to free it) for the first `count` parts.
template <typename Visit>
void each_cell(const TreeLayout& layout, const std::byte* slot, unsigned count,
               const Visit& visit) {
  if (!layout.owns_memory) return;
  for (const TreeLayout::Part& part : std::span(layout.parts, count)) {
    if (part.kind == KeyPart::Kind::kText) {
      if (const Cell<Bytes>* cell = cell_of_text(word_at(slot + part.offset)))
        visit(as_old(cell), Cell<Bytes>::destroy);
    } else if (part.kind == KeyPart::Kind::kObject && part.type->inline_bytes == 0) {
      const void* const cell = object_at(slot + part.offset, *part.type);
      visit(OldCell{cell, part.type->cell_bytes, part.type->born(cell), false}, part.type->destroy);
    }
  }
}

void destroy_parts(const TreeLayout& layout, const std::byte* slot, unsigned count) {
  each_cell(layout, slot, count, [](const OldCell& old, Destroy destroy) { destroy(old.cell); });
}

// Each text of Cap'n Proto begins at a word. Beside a record that is longer than the search, the
// copy of a key costs little.
const std::byte* find_text(const KeyPart& text, Bytes within) {
  constexpr std::size_t kSearchedBytesMax = 4096;
  const auto* const wanted = static_cast<const std::byte*>(text.address);
  if (lies_within(text, within)) return wanted;
  if (text.bytes > within.size()) return nullptr;
  const std::size_t last = std::min(within.size() - text.bytes, kSearchedBytesMax);
  for (std::size_t offset = 0; offset <= last; offset += 8)
    if (within[offset] == *wanted && std::memcmp(&within[offset], wanted, text.bytes) == 0)
      return &within[offset];
  return nullptr;
}

}  // namespace

KeyParts key_in(const TreeLayout& layout, const std::byte* slot) {
  KeyParts key;
  key.count = layout.count;
  for (unsigned i = 0; i < layout.count; ++i) {
    const TreeLayout::Part& held = layout.parts[i];
    const std::byte* const at = slot + held.offset;
    KeyPart& part = key.parts[i];
    part = {.number = 0, .type = held.type, .bytes = 0, .kind = held.kind, .is_in_record = false};
    if (is_number(held.kind)) {
      part.number = number_at(at, held.bytes);
      part.bytes = held.bytes;
    } else if (held.kind == KeyPart::Kind::kText) {
      const std::string_view text = text_at(at);
      part.address = text.data();
      part.bytes = static_cast<std::uint32_t>(text.size());
      part.is_in_record = (word_at(at) & 1U) == 0 || (word_at(at) & 7U) == kInKeptRecord;
    } else {
      part.address = object_at(at, *held.type);
    }
  }
  return key;
}

LooseSlot make_slot(const TreeLayout& layout, KeySpan key, Generation born) {
  CHECK(key.count == layout.count, key.count, layout.count);
  LooseSlot slot;
  // Objects may have gaps between them, and slots are compared as bytes.
  if (layout.shape == 0) slot.bytes.fill(std::byte{0});
  unsigned made = 0;
  try {
    for (; made < key.count; ++made) {
      const KeyPart& part = key.parts[made];
      const TreeLayout::Part& held = layout.parts[made];
      std::uint64_t word = 0;
      if (is_number(held.kind))
        word = part.number;
      else if (held.kind == KeyPart::Kind::kText)
        word = word_of_text(part, born);
      else if (held.type->inline_bytes == 0)
        word = reinterpret_cast<std::uintptr_t>(held.type->copy(part.address, born));
      std::memcpy(&slot.bytes[held.offset], &word, sizeof word);
      if (held.kind == KeyPart::Kind::kObject && held.type->inline_bytes > 0)
        std::memcpy(&slot.bytes[held.offset], part.address, held.bytes);
    }
  } catch (...) {
    destroy_parts(layout, slot.bytes.data(), made);
    throw;
  }
  return slot;
}

LooseSlot copy_slot(const TreeLayout& layout, const std::byte* slot, Generation born) {
  KeyParts key = key_in(layout, slot);
  for (KeyPart& part : std::span(key.parts, key.count)) part.is_in_record = false;
  return make_slot(layout, key, born);
}

void retire_slot(const TreeLayout& layout, const std::byte* slot, Generations& generations) {
  each_cell(layout, slot, layout.count, [&](const OldCell& old, Destroy destroy) {
    if (old.is_lent)  // a kept record may still have a Reader
      generations.keep_old_value(old.cell, old.bytes, old.born, destroy);
    else
      generations.retire(old.cell, old.bytes, old.born, destroy);
  });
}

void destroy_slot(const TreeLayout& layout, const std::byte* slot) {
  destroy_parts(layout, slot, layout.count);
}

const Cell<Bytes>* kept_record(const TreeLayout& layout, const std::byte* slot) {
  for (const TreeLayout::Part& part : std::span(layout.parts, layout.count))
    if (part.kind == KeyPart::Kind::kText && (word_at(slot + part.offset) & 7U) == kInKeptRecord)
      return cell_of_text(word_at(slot + part.offset));
  return nullptr;
}

std::optional<LooseSlot> keeping_record(const TreeLayout& layout, const std::byte* slot,
                                        const Cell<Bytes>& record) {
  for (const TreeLayout::Part& part : std::span(layout.parts, layout.count)) {
    if (part.kind != KeyPart::Kind::kText || (word_at(slot + part.offset) & 1U) != 0) continue;
    const std::string_view text = text_at(slot + part.offset);
    const auto address = reinterpret_cast<std::uintptr_t>(text.data());
    const std::uint64_t distance = address - reinterpret_cast<std::uintptr_t>(&record);
    if (distance % 8 != 0 || distance / 8 > 0x7f || text.size() > 0x1ff) continue;
    const std::uint64_t word =
        address << 16U | distance / 8 << 12U | text.size() << 3U | kInKeptRecord;
    LooseSlot owner;
    std::memcpy(owner.bytes.data(), slot, layout.key_bytes);
    std::memcpy(&owner.bytes[part.offset], &word, sizeof word);
    return owner;
  }
  return std::nullopt;
}

Bytes behind_root(Bytes record) {
  const std::uint64_t root = word_at(record.data());
  return record.subspan(8 * (1 + (root >> 32U & 0xffffU) + (root >> 48U)));
}

void point_into(KeyParts& key, Bytes record, Bytes copy) {
  // Some kernels give out addresses that a word has no room for.
  const bool has_short_address = reinterpret_cast<std::uintptr_t>(&copy.back()) >> 48U == 0;
  for (KeyPart& part : std::span(key.parts, key.count)) {
    part.is_in_record = false;
    if (part.kind != KeyPart::Kind::kText || part.bytes <= kInWordBytesMax ||
        part.bytes > kInRecordBytesMax || !has_short_address)
      continue;
    const std::byte* const found = find_text(part, behind_root(record));
    if (found == nullptr) continue;
    part.address = copy.data() + (found - record.data());
    part.is_in_record = true;
  }
}

}  // namespace varve::detail
