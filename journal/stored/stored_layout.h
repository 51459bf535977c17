// Names and small records of a journal in a store (docs/internals/formats.md). Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "editlog/format/slots.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

inline constexpr std::uint32_t kStoredLayout = 1;
inline constexpr std::size_t kPartBytesMax = std::size_t{4} << 20;

inline constexpr const char* kVersionObject = "VERSION";
inline constexpr const char* kEpochsFolder = "epochs";
inline constexpr const char* kTailFolder = "tail";
inline constexpr const char* kSegmentsFolder = "segments";
inline constexpr const char* kStoredImagesFolder = "images";
inline constexpr const char* kPartsFolder = "parts";

// A number in a name has 19 digits.
std::string stored_number(std::uint64_t number);
std::optional<std::uint64_t> parse_stored_number(std::string_view name);

std::string object_in(std::string_view folder, std::string_view name);
std::string claim_object(Epoch epoch);
std::string tail_object(TxId first);
std::string segment_object(TxId first, TxId last);
std::string image_object(TxId txid);
// A purge mark lies in the folder of the segments, and says that those up to `last` are purged.
std::string purge_mark_object(TxId last);
std::optional<TxId> parse_purge_mark(std::string_view name);

struct StoredVersion {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Uuid store_id;  // of this copy of the journal, like the id of a disk
  std::chrono::milliseconds lease{0};
  std::string archive;  // the archive's address; empty: there is no archive
  bool backup = false;  // this copy is a backup, so no replica may write to it
  LogStart start;       // where the log began before any purge
};

// Describes an object whose bytes are split into parts. The head is stored under the object's name.
struct ObjectHead {
  std::string parts;  // "<folder>.<txid>.<id>": the parts' names without their numbers
  std::uint64_t bytes = 0;
  std::uint64_t part_bytes = 0;  // of each part but the last
  Digest digest;                 // of all bytes
  LogStart before;               // the position before the first frame; only for a segment
  LogStart last;                 // the last frame; has a configuration only for a segment

  std::uint64_t part_count() const { return (bytes + part_bytes - 1) / part_bytes; }
};

std::string encode(const StoredVersion& version);
std::string encode(const ObjectHead& head);
std::string encode_claim(Uuid writer, std::string_view name);

bool is_object_head(Bytes bytes);
// Errors: kForeign, kDamaged, kNewerLayout. `where` names the object in error texts.
Result<StoredVersion> decode_stored_version(Bytes bytes, std::string_view where);
Result<ObjectHead> decode_object_head(Bytes bytes, std::string_view where);

}  // namespace varve
