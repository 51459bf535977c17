#include "journal/node/upkeep/scrub_record.h"

#include <fmt/format.h>

#include "base/result.h"
#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr std::string_view kScrubFile = "scrub";
constexpr std::size_t kScrubBytesMax = 1024;

}  // namespace

std::string encode_scrub_record(const ScrubRecord& record) {
  return seal_lines(fmt::format("varve scrub\nwaited_ms {}\nnext {}\n", record.waited.count(),
                                record.next.value));
}

Result<ScrubRecord> decode_scrub_record(std::string_view text, const std::string& path) {
  std::string_view rest = sealed_lines(text).value_or("");
  const bool ours = take_line(rest, "varve scrub").has_value();
  const auto waited = parse_decimal<std::int64_t>(take_line(rest, "waited_ms ").value_or(""));
  const auto next = parse_decimal<std::uint64_t>(take_line(rest, "next ").value_or(""));
  if (ours && waited && *waited >= 0 && next) {
    const ScrubRecord record{std::chrono::milliseconds(*waited), TxId{*next}};
    if (encode_scrub_record(record) == text) return record;
  }
  return fail(
      ErrorCode::kDamaged,
      fmt::format("reading {}: its lines or their checksum are not what was written", path));
}

Task<Result<ScrubRecord>> read_scrub_record(Disk& disk, std::string directory) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  CO_ASSIGN_OR_RETURN(const std::string text,
                      co_await read_text(*home, std::string(kScrubFile), kScrubBytesMax));
  co_return decode_scrub_record(text, fmt::format("{}/{}", home->path(), kScrubFile));
}

Task<Result<void>> write_scrub_record(Disk& disk, std::string directory, ScrubRecord record) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  std::string temporary = fmt::format("{}.tmp", kScrubFile);
  co_return co_await replace_text(*home, std::string(kScrubFile), std::move(temporary),
                                  encode_scrub_record(record));
}

}  // namespace varve
