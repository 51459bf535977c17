#include "journal/open/used_journal.h"

#include <fmt/format.h>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"
#include "journal/open/image_check.h"
#include "journal/quorum/reader/known_members.h"

namespace varve {
namespace {

constexpr std::size_t kUsedJournalBytesMax = std::size_t{64} << 10;

}  // namespace

std::string encode_used_journal(const UsedJournal& used) {
  return seal_lines(fmt::format("varve used journal 1\nnamespace {}\nlineage {}\naddress {}\n",
                                to_hex(used.namespace_id), used.lineage, used.address));
}

Result<UsedJournal> decode_used_journal(std::string_view text, const std::string& path) {
  std::string_view rest = sealed_lines(text).value_or("");
  const bool ours = take_line(rest, "varve used journal 1").has_value();
  const auto namespace_id = uuid_from_hex(take_line(rest, "namespace ").value_or(""));
  const auto lineage = parse_decimal<std::uint64_t>(take_line(rest, "lineage ").value_or(""));
  const auto address = take_line(rest, "address ");
  if (ours && namespace_id && lineage && address) {
    UsedJournal used{*namespace_id, *lineage, std::string(*address)};
    if (encode_used_journal(used) == text) return used;
  }
  return fail(
      ErrorCode::kDamaged,
      fmt::format("reading {}: its lines or their checksum are not what was written", path));
}

Task<Result<UsedJournal>> read_used_journal(Disk& disk, std::string images) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(images)));
  const std::string name(kUsedJournalFile);
  CO_ASSIGN_OR_RETURN(const std::string text,
                      co_await read_text(*home, name, kUsedJournalBytesMax));
  co_return decode_used_journal(text, fmt::format("{}/{}", home->path(), name));
}

Task<Result<void>> write_used_journal(Disk& disk, std::string images, UsedJournal used) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(images)));
  const std::string name(kUsedJournalFile);
  co_return co_await replace_text(*home, name, name + ".tmp", encode_used_journal(used));
}

Task<Result<std::optional<UsedJournal>>> recall_used_journal(Disk& disk, std::string images) {
  using Recalled = std::optional<UsedJournal>;
  const std::optional<ImagesJournal> named = co_await journal_of_images(disk, images);
  const Result<UsedJournal> noted = co_await read_used_journal(disk, images);
  if (named) {
    const bool agree = noted && noted->namespace_id == named->namespace_id;
    co_return Recalled({named->namespace_id, named->lineage, agree ? noted->address : ""});
  }
  if (noted) co_return Recalled(*noted);
  if (noted.error().code() != ErrorCode::kNotFound) co_return fail(noted.error());
  const Result<KnownMembers> members = co_await read_known_members(disk, images);
  if (members) co_return Recalled({members->namespace_id, members->lineage, ""});
  if (members.error().code() != ErrorCode::kNotFound) co_return fail(members.error());
  co_return Recalled();
}

}  // namespace varve
