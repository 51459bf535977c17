#include "journal/quorum/reader/known_members.h"

#include <fmt/format.h>

#include "base/digest.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr std::string_view kMembersFile = "members";
constexpr std::size_t kMembersBytesMax = 64u << 10;

}  // namespace

std::string encode_known_members(const KnownMembers& members) {
  std::string lines =
      fmt::format("varve members\nnamespace {}\nlineage {}\nconfiguration {}\n",
                  to_hex(members.namespace_id), members.lineage, members.txid.value);
  for (const std::string& address : members.addresses) lines += fmt::format("member {}\n", address);
  return seal_lines(std::move(lines));
}

Result<KnownMembers> decode_known_members(std::string_view text, const std::string& path) {
  std::string_view rest = sealed_lines(text).value_or("");
  const bool ours = take_line(rest, "varve members").has_value();
  const auto namespace_id = uuid_from_hex(take_line(rest, "namespace ").value_or(""));
  const auto lineage = parse_decimal<std::uint64_t>(take_line(rest, "lineage ").value_or(""));
  const auto txid = parse_decimal<std::uint64_t>(take_line(rest, "configuration ").value_or(""));
  KnownMembers members;
  while (const auto address = take_line(rest, "member ")) members.addresses.emplace_back(*address);
  if (ours && namespace_id && lineage && txid) {
    members.namespace_id = *namespace_id;
    members.lineage = *lineage;
    members.txid = TxId{*txid};
    if (encode_known_members(members) == text) return members;
  }
  return fail(
      ErrorCode::kDamaged,
      fmt::format("reading {}: its lines or their checksum are not what was written", path));
}

Task<Result<KnownMembers>> read_known_members(Disk& disk, std::string directory) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  CO_ASSIGN_OR_RETURN(const std::string text,
                      co_await read_text(*home, std::string(kMembersFile), kMembersBytesMax));
  co_return decode_known_members(text, fmt::format("{}/{}", home->path(), kMembersFile));
}

Task<Result<void>> write_known_members(Disk& disk, std::string directory, KnownMembers members) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await disk.open_directory(std::move(directory)));
  std::string temporary = fmt::format("{}.tmp", kMembersFile);
  co_return co_await replace_text(*home, std::string(kMembersFile), std::move(temporary),
                                  encode_known_members(members));
}

}  // namespace varve
