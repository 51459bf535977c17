#include "journal/stored/stored_layout.h"

#include <fmt/format.h>
#include <kj/encoding.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/txid_limit.h"
#include "fsimage/image_names.h"
#include "journal/lease_setting.h"

namespace varve {
namespace {

constexpr std::string_view kStoredVersionTitle = "varve stored journal\n";
constexpr std::string_view kHeadTitle = "varve head\n";
constexpr std::string_view kPurgeMarkPrefix = "purged_";
constexpr std::uint64_t kObjectBytesLimit = std::uint64_t{1} << 50;

std::string point_lines(std::string_view key, const LogStart& point) {
  const LogPosition& at = point.position;
  const auto bytes = kj::arrayPtr(point.configuration.data(), point.configuration.size()).asBytes();
  return fmt::format("{0}_txid {1}\n{0}_epoch {2}\n{0}_frame {3}\n{0}_configuration {4}\n", key,
                     at.txid.value, at.epoch.value, to_hex(at.digest), kj::encodeHex(bytes).cStr());
}

// Parses the lines of a record in order. A bad line gives an empty value, and makes finish() fail.
class RecordLines {
 public:
  static Result<RecordLines> open(Bytes bytes, std::string_view title, std::string_view where) {
    if (!as_text(bytes).starts_with(title))
      return fail(ErrorCode::kForeign, fmt::format("reading {}: it does not begin with \"{}\"",
                                                   where, title.substr(0, title.size() - 1)));
    const std::optional<std::string_view> sealed = sealed_lines(as_text(bytes));
    if (!sealed || !sealed->starts_with(title))
      return fail(
          ErrorCode::kDamaged,
          fmt::format("reading {}: its checksum does not match; put it back from a copy", where));
    RecordLines lines(sealed->substr(title.size()), where);
    const std::uint64_t layout = lines.number("layout", 1);
    if (layout > kStoredLayout)
      return fail(ErrorCode::kNewerLayout,
                  fmt::format("reading {}: layout {} is newer than {}: use a newer Varve", where,
                              layout, kStoredLayout));
    return lines;
  }

  std::string_view text(const std::string& key) { return valid(key, take_line(rest_, key + " ")); }
  std::uint64_t number(const std::string& key, std::uint64_t least = 0,
                       std::uint64_t most = UINT64_MAX) {
    const std::uint64_t value = valid(key, parse_decimal<std::uint64_t>(text(key)));
    require(key, least <= value && value <= most);
    return value;
  }
  Uuid uuid(const std::string& key) { return valid(key, uuid_from_hex(text(key))); }
  Digest digest(const std::string& key) {
    const Uuid value = uuid(key);
    return {value.low, value.high};
  }
  LogStart point(const std::string& key) {
    LogStart point;
    point.position.txid.value = number(key + "_txid", 0, kTxidMax);
    point.position.epoch.value = number(key + "_epoch", 0, kTxidMax);
    point.position.digest = digest(key + "_frame");
    const std::string_view hex = text(key + "_configuration");
    const auto bytes = kj::decodeHex(kj::arrayPtr(hex.data(), hex.size()));
    require(key + "_configuration", !bytes.hadErrors);
    point.configuration.assign(bytes.begin(), bytes.end());
    return point;
  }
  void require(const std::string& key, bool holds) {
    if (!holds && bad_key_.empty()) bad_key_ = key;
  }
  Result<void> finish() {
    require("digest", rest_.empty());
    if (bad_key_.empty()) return ok();
    return fail(ErrorCode::kDamaged,
                fmt::format("reading {}: expected a valid line \"{}\"", where_, bad_key_));
  }

 private:
  RecordLines(std::string_view lines, std::string_view where) : rest_(lines), where_(where) {}

  template <typename T>
  T valid(const std::string& key, std::optional<T> value) {
    require(key, value.has_value());
    return value.value_or(T());
  }

  std::string_view rest_;
  std::string_view where_;
  std::string bad_key_;
};

}  // namespace

std::string stored_number(std::uint64_t number) {
  return fmt::format("{:019}", number);
}

std::optional<std::uint64_t> parse_stored_number(std::string_view name) {
  return name.size() == 19 ? parse_decimal<std::uint64_t>(name) : std::nullopt;
}

std::string object_in(std::string_view folder, std::string_view name) {
  return fmt::format("{}/{}", folder, name);
}

std::string claim_object(Epoch epoch) {
  return object_in(kEpochsFolder, stored_number(epoch.value));
}

std::string tail_object(TxId first) {
  return object_in(kTailFolder, stored_number(first.value));
}

std::string segment_object(TxId first, TxId last) {
  return object_in(kSegmentsFolder, finalized_name(first, last));
}

std::string image_object(TxId txid) {
  return object_in(kStoredImagesFolder, image_name(txid));
}

std::string purge_mark_object(TxId last) {
  return object_in(kSegmentsFolder, kPurgeMarkPrefix) + stored_number(last.value);
}

std::optional<TxId> parse_purge_mark(std::string_view name) {
  if (!name.starts_with(kPurgeMarkPrefix)) return std::nullopt;
  const auto number = parse_stored_number(name.substr(kPurgeMarkPrefix.size()));
  return number ? std::optional(TxId{*number}) : std::nullopt;
}

std::string encode(const StoredVersion& version) {
  return seal_lines(fmt::format(
      "{}layout {}\nnamespace {}\nlineage {}\nstore {}\nlease_ms {}\narchive {}\nbackup {:d}\n{}",
      kStoredVersionTitle, kStoredLayout, to_hex(version.namespace_id), version.lineage,
      to_hex(version.store_id), version.lease.count(), version.archive, version.backup,
      point_lines("start", version.start)));
}

std::string encode(const ObjectHead& head) {
  return seal_lines(fmt::format("{}layout {}\nparts {}\nbytes {}\npart_bytes {}\ncontent {}\n{}{}",
                                kHeadTitle, kStoredLayout, head.parts, head.bytes, head.part_bytes,
                                to_hex(head.digest), point_lines("before", head.before),
                                point_lines("last", head.last)));
}

std::string encode_claim(Uuid writer, std::string_view name) {
  return seal_lines(fmt::format("varve claim\nlayout {}\nwriter {}\nname {}\n", kStoredLayout,
                                to_hex(writer), name.substr(0, name.find('\n'))));
}

bool is_object_head(Bytes bytes) {
  return as_text(bytes).starts_with(kHeadTitle);
}

Result<StoredVersion> decode_stored_version(Bytes bytes, std::string_view where) {
  ASSIGN_OR_RETURN(RecordLines lines, RecordLines::open(bytes, kStoredVersionTitle, where));
  StoredVersion version;
  version.namespace_id = lines.uuid("namespace");
  version.lineage = lines.number("lineage");
  version.store_id = lines.uuid("store");
  version.lease =
      std::chrono::milliseconds(lines.number("lease_ms", kLeaseMin.count(), kLeaseMax.count()));
  version.archive = lines.text("archive");
  version.backup = lines.number("backup", 0, 1) == 1;
  version.start = lines.point("start");
  TRY(lines.finish());
  return version;
}

Result<ObjectHead> decode_object_head(Bytes bytes, std::string_view where) {
  if (!is_object_head(bytes))
    return fail(ErrorCode::kDamaged,
                fmt::format("reading {}: it is no head; put it back from a copy", where));
  ASSIGN_OR_RETURN(RecordLines lines, RecordLines::open(bytes, kHeadTitle, where));
  ObjectHead head;
  head.parts = lines.text("parts");
  const auto is_plain = [](char c) {
    return c == '.' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
  };
  lines.require("parts", !head.parts.empty() && head.parts.front() != '.' &&
                             std::ranges::all_of(head.parts, is_plain));
  head.bytes = lines.number("bytes", 1, kObjectBytesLimit);
  head.part_bytes = lines.number("part_bytes", 1, kPartBytesMax);
  head.digest = lines.digest("content");
  head.before = lines.point("before");
  head.last = lines.point("last");
  TRY(lines.finish());
  return head;
}

}  // namespace varve
