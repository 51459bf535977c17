#include "varve/detail/key_parts.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <new>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "library/records/key_slots.h"

namespace varve::detail {
namespace {

std::uint64_t sign_bit(std::size_t bytes) {
  return std::uint64_t{1} << ((8 * bytes) - 1);
}
std::uint64_t all_bits(std::size_t bytes) {
  return UINT64_MAX >> (64 - (8 * bytes));
}

bool has_cell(const KeyPart& part) {
  return part.kind == KeyPart::Kind::kObject && part.type->inline_bytes == 0;
}

// The bytes that a KeyCopy keeps behind its parts.
std::size_t kept_bytes(const KeyPart& part, Bytes stays) {
  if (is_number(part.kind)) return 0;
  if (part.kind == KeyPart::Kind::kObject) return part.type->inline_bytes;
  return lies_within(part, stays) ? 0 : part.bytes;
}

}  // namespace

void KeyParts::add_signed(std::int64_t value, std::size_t bytes) {
  add(KeyPart::Kind::kSigned, bytes).number = static_cast<std::uint64_t>(value) + sign_bit(bytes);
}

std::int64_t KeyPart::as_signed() const {
  return static_cast<std::int64_t>(number - sign_bit(bytes));
}

// The bits of a negative float descend, so they are inverted.
void KeyParts::add_float(double value, std::size_t bytes) {
  if (value == 0) value = 0;  // -0.0 is the same key
  const std::uint64_t bits = bytes == sizeof(float)
                                 ? std::bit_cast<std::uint32_t>(static_cast<float>(value))
                                 : std::bit_cast<std::uint64_t>(value);
  const std::uint64_t ordered = bits ^ (value < 0 ? all_bits(bytes) : sign_bit(bytes));
  add(KeyPart::Kind::kFloat, bytes).number = std::isnan(value) ? all_bits(bytes) : ordered;
}

double KeyPart::as_float() const {
  const std::uint64_t bits =
      number ^ (number < sign_bit(bytes) ? all_bits(bytes) : sign_bit(bytes));
  return bytes == sizeof(float) ? std::bit_cast<float>(static_cast<std::uint32_t>(bits))
                                : std::bit_cast<double>(bits);
}

void KeyParts::add_object(const void* object, const ObjectType& type) {
  KeyPart& part = add(KeyPart::Kind::kObject, 0);
  part.address = object;
  part.type = &type;
}

void KeyParts::append(KeySpan more) {
  CHECK(count + more.count <= std::size(parts), count, more.count);
  for (const KeyPart& part : more) parts[count++] = part;
}

// NOLINTBEGIN(*-member-init): only the bytes in use are written
template <std::size_t kBytes>
KeyCopyOf<kBytes>::KeyCopyOf() {
}  // NOLINT(*-equals-default): that would let a caller zero the buffer
template <std::size_t kBytes>
KeyCopyOf<kBytes>::KeyCopyOf(KeySpan key) : KeyCopyOf() {
  assign(key);
}
template <std::size_t kBytes>
KeyCopyOf<kBytes>::KeyCopyOf(const KeyCopyOf& other) : KeyCopyOf() {
  if (other.is_set()) assign(other.key_);
}
// NOLINTEND(*-member-init)

template <std::size_t kBytes>
KeyCopyOf<kBytes>& KeyCopyOf<kBytes>::operator=(const KeyCopyOf& other) {
  if (this != &other) assign(other.key_);
  return *this;
}

template <std::size_t kBytes>
KeyCopyOf<kBytes>::~KeyCopyOf() {
  clear();
  delete[] large_;
}

template <std::size_t kBytes>
void KeyCopyOf<kBytes>::clear() {
  if (has_cells_)
    for (const KeyPart& part : key_)
      if (has_cell(part)) part.type->destroy(part.address);
  has_cells_ = false;
  key_.count = 0;
}

template <std::size_t kBytes>
void KeyCopyOf<kBytes>::assign(KeySpan key, Bytes stays) {
  constexpr std::size_t kAlignment = 16;
  clear();
  // A loop over a live map copies each key, and most keys are one number.
  if (key.count == 1 && is_number(key.parts[0].kind)) {
    key_ = {new (small_) KeyPart(key.parts[0]), 1};
    return;
  }
  const std::size_t bytes_of_parts = round_up(key.count * sizeof(KeyPart), kAlignment);
  std::size_t bytes = bytes_of_parts;
  for (const KeyPart& part : key) bytes += round_up(kept_bytes(part, stays), kAlignment);
  if (bytes > std::max<std::size_t>(sizeof small_, large_bytes_)) {
    delete[] std::exchange(large_, new std::byte[bytes]);
    large_bytes_ = bytes & (SIZE_MAX >> 1U);
  }
  std::byte* const buffer = bytes > sizeof small_ ? large_ : small_;
  auto* const parts = reinterpret_cast<KeyPart*>(buffer);
  std::byte* next = buffer + bytes_of_parts;
  key_.parts = parts;
  for (const KeyPart& part : key) {
    KeyPart& copy = *new (&parts[key_.count]) KeyPart(part);
    if (has_cell(part)) {
      has_cells_ = true;
      copy.address = part.type->copy(part.address, kFirstGeneration);
    } else if (const std::size_t kept = kept_bytes(part, stays); kept > 0) {
      copy.address = std::memcpy(next, part.address, kept);
      next += round_up(kept, kAlignment);
    }
    copy.is_in_record = false;
    ++key_.count;  // last, because the copy of an object may throw
  }
}

template class KeyCopyOf<48>;
template class KeyCopyOf<96>;
template class KeyCopyOf<256>;

TreeLayout::TreeLayout(KeySpan sample, Destroy destroy) : destroy_cell(destroy) {
  std::size_t alignment_of_key = 1;
  shape = 1U << sample.count;
  for (const KeyPart& part : sample) {
    std::size_t bytes = is_number(part.kind) ? part.bytes : sizeof(void*);
    if (part.kind == KeyPart::Kind::kObject) {
      const std::size_t alignment = has_cell(part) ? alignof(void*) : part.type->alignment;
      if (!has_cell(part)) bytes = part.type->inline_bytes;
      key_bytes = round_up(key_bytes, alignment);
      alignment_of_key = std::max(alignment_of_key, alignment);
    }
    if (part.kind == KeyPart::Kind::kText) shape |= 1U << count;
    owns_memory = owns_memory || part.kind == KeyPart::Kind::kText || has_cell(part);
    parts[count++] = {part.kind, static_cast<std::uint8_t>(bytes),
                      static_cast<std::uint8_t>(key_bytes), part.type};
    key_bytes += bytes;
  }
  key_bytes = round_up(key_bytes, alignment_of_key);
  if (std::ranges::count(sample, KeyPart::Kind::kObject, &KeyPart::kind) > 0) shape = 0;
  CHECK(key_bytes <= kKeyBytesMax, key_bytes);
}

TreeLayout::TreeLayout(const ObjectType& key, Destroy destroy)
    : TreeLayout(
          [&key] {
            KeyParts sample;
            sample.add_object(nullptr, key);
            return sample;
          }(),
          destroy) {}

}  // namespace varve::detail
