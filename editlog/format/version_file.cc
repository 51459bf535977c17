#include "editlog/format/version_file.h"

#include <fmt/format.h>

#include <optional>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/removal_mark.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

constexpr std::string_view kMagicLine = "varve journal\n";
constexpr std::string_view kLayoutKey = "layout ";
constexpr std::size_t kVersionBytesMax = 4096;

std::optional<VersionFile> parse_fields(std::string_view text) {
  if (!take_line(text, kMagicLine.substr(0, kMagicLine.size() - 1))) return std::nullopt;
  const auto layout = parse_decimal<std::uint32_t>(take_line(text, kLayoutKey).value_or(""));
  const auto namespace_id = uuid_from_hex(take_line(text, "namespace ").value_or(""));
  const auto disk_id = uuid_from_hex(take_line(text, "disk ").value_or(""));
  const auto lineage = parse_decimal<std::uint64_t>(take_line(text, "lineage ").value_or(""));
  if (!layout || !namespace_id || !disk_id || !lineage) return std::nullopt;
  return VersionFile{*layout, *namespace_id, *disk_id, *lineage};
}

}  // namespace

std::string encode_version(const VersionFile& version) {
  return seal_lines(fmt::format("{}{}{}\nnamespace {}\ndisk {}\nlineage {}\n", kMagicLine,
                                kLayoutKey, version.layout, to_hex(version.namespace_id),
                                to_hex(version.disk_id), version.lineage));
}

Result<VersionFile> decode_version(std::string_view text, const std::string& path) {
  const auto failed = [&](ErrorCode code, std::string_view why) {
    return fail(code, fmt::format("reading {}: {}", path, why));
  };
  if (text == kRemovalMark)
    return failed(ErrorCode::kForeign, "the journal is closed and removed: use another address");
  if (!text.starts_with(kMagicLine)) {
    return failed(
        text.empty() || kMagicLine.starts_with(text) ? ErrorCode::kDamaged : ErrorCode::kForeign,
        fmt::format("expected its first line to be '{}', found something else: corrupt, or not a "
                    "Varve journal",
                    kMagicLine.substr(0, kMagicLine.size() - 1)));
  }
  // The last line is the digest of all above it in every layout.
  if (!sealed_lines(text))
    return failed(ErrorCode::kDamaged,
                  "the checksum in its last line does not match: the file is corrupt");
  std::string_view rest = text.substr(kMagicLine.size());
  const auto layout = parse_decimal<std::uint32_t>(take_line(rest, kLayoutKey).value_or(""));
  if (layout && *layout > kJournalLayout)
    return failed(ErrorCode::kNewerLayout,
                  fmt::format("layout {} is newer than {}, the newest known: use a newer Varve",
                              *layout, kJournalLayout));
  const auto version = parse_fields(text);
  if (!version || version->layout != kJournalLayout || encode_version(*version) != text)
    return failed(ErrorCode::kDamaged, "its lines are not those of layout 1: the file is corrupt");
  return *version;
}

Task<Result<VersionFile>> read_version(Directory& directory) {
  CO_ASSIGN_OR_RETURN(const std::string text,
                      co_await read_text(directory, std::string(kVersionFile), kVersionBytesMax));
  co_return decode_version(text, fmt::format("{}/{}", directory.path(), kVersionFile));
}

Task<Result<void>> write_version(Directory& directory, VersionFile version) {
  std::string temporary = fmt::format("{}{}", kVersionFile, kTemporarySuffix);
  co_return co_await replace_text(directory, std::string(kVersionFile), std::move(temporary),
                                  encode_version(version));
}

}  // namespace varve
