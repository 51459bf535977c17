#include "editlog/format/old_sectors.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/digest.h"
#include "editlog/format/unwritten_space.h"

namespace varve {
namespace {

constexpr std::uint64_t kNoEntry = 0;

// What a disk gives for a sector that it has lost.
bool is_blank(Bytes sector) {
  const auto word = load_as<std::uint64_t>(sector);
  return (word == 0 || word == UINT64_MAX) && is_one_word(sector);
}

template <typename Look>
void for_each_sector(std::uint64_t offset, const std::vector<Bytes>& pieces, Look look) {
  for (const Bytes piece : pieces) {
    CHECK(piece.size() % kSectorBytes == 0, piece.size());
    for (std::size_t at = 0; at < piece.size(); at += kSectorBytes, offset += kSectorBytes)
      look(offset, piece.subspan(at, kSectorBytes));
  }
}

}  // namespace

OldSectors::OldSectors(Uuid namespace_id, std::uint64_t salt, std::uint64_t file_bytes)
    : namespace_id_(namespace_id), salt_(salt), offset_(file_bytes), table_(table_bytes(offset_)) {
  std::ranges::fill(bytes(), std::byte{0});
}

void OldSectors::enter(std::uint64_t offset, const std::vector<Bytes>& pieces) {
  CHECK(offset >= kFramesOffset, offset);
  for_each_sector(offset, pieces, [this](std::uint64_t at, Bytes sector) {
    if (!is_blank(sector)) set_entry(at, fingerprint(at, sector));
  });
}

bool OldSectors::has_entry(std::uint64_t offset) const {
  return entry(offset) != kNoEntry;
}

bool OldSectors::matches(std::uint64_t offset, Bytes sector) const {
  return has_entry(offset) && entry(offset) == fingerprint(offset, sector);
}

std::vector<std::uint64_t> OldSectors::repeated_by(std::uint64_t offset,
                                                   const std::vector<Bytes>& pieces) const {
  std::vector<std::uint64_t> repeated;
  for_each_sector(offset, pieces, [&](std::uint64_t at, Bytes sector) {
    if (matches(at, sector)) repeated.push_back(at);
  });
  return repeated;
}

OldSectors::Part OldSectors::erase(const std::vector<std::uint64_t>& offsets) {
  CHECK(!offsets.empty());
  for (const std::uint64_t offset : offsets) set_entry(offset, kNoEntry);
  const std::size_t begin = round_down(place_of(offsets.front()), kSectorBytes);
  const std::size_t end = round_down(place_of(offsets.back()), kSectorBytes) + kSectorBytes;
  return {offset_ + begin, table_.span(begin, end - begin)};
}

// The key is secret, so nobody can choose other bytes that have the same fingerprint.
std::uint64_t OldSectors::fingerprint(std::uint64_t offset, Bytes sector) const {
  return keyed_digest_of(sector, unwritten_word(namespace_id_, salt_, offset / kSectorBytes)) | 1;
}

std::uint64_t OldSectors::entry(std::uint64_t offset) const {
  return load_as<std::uint64_t>(table_.span(place_of(offset), kTableEntryBytes));
}

std::size_t OldSectors::place_of(std::uint64_t offset) const {
  CHECK(offset % kSectorBytes == 0 && offset < offset_, offset, offset_);
  return offset / kSectorBytes * kTableEntryBytes;
}

void OldSectors::set_entry(std::uint64_t offset, std::uint64_t value) {
  std::memcpy(table_.data() + place_of(offset), &value, sizeof(value));
}

}  // namespace varve
