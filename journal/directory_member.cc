#include "journal/directory_member.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"

namespace varve {
namespace {

constexpr std::string_view kScheme = "file://";

}  // namespace

bool is_directory(const Member& member) {
  return member.address.empty() || member.address.find("://") != std::string::npos;
}

std::string directory_address(const std::string& host, const std::string& path) {
  return fmt::format("{}{}{}{}", kScheme, host, path.starts_with('/') ? "" : "/", path);
}

std::string departure_address(const std::string& journal_address) {
  return std::string(kScheme) + journal_address;
}

std::string departure_text(const std::string& address) {
  const bool wraps_another = address.find("://", kScheme.size()) != std::string::npos;
  return wraps_another ? address.substr(kScheme.size()) : address;
}

std::optional<std::string> gone_to(const Configuration& configuration) {
  for (const Member& member : configuration.members)
    if (member.address.starts_with(kScheme)) return member.address;
  return std::nullopt;
}

bool is_closed(const Configuration& configuration) {
  return gone_to(configuration) == kClosedAddress;
}

bool is_closed(const std::string& configuration) {
  const Result<Configuration> decoded = decode_configuration(as_bytes(configuration));
  return decoded && is_closed(*decoded);
}

Error closed_journal(const std::string& journal) {
  return {ErrorCode::kRefused,
          fmt::format("journal {} is closed, and takes no more writes: use the address of the "
                      "journal that replaces it, or back it up and restore it to a new address",
                      journal)};
}

std::optional<Error> objection_to_home(const std::string& journal,
                                       const Configuration& configuration) {
  if (is_closed(configuration)) return closed_journal(journal);
  if (const auto gone = gone_to(configuration))
    return Error(ErrorCode::kRefused,
                 fmt::format("journal {} has moved to {}, as of txid {}: open it there, with the "
                             "address that the move was given; if that move was interrupted, or to "
                             "bring the journal back, run `varve journal format --from`",
                             journal, departure_text(*gone), configuration.txid.value));
  if (!configuration.members.empty() && std::ranges::all_of(configuration.members, is_directory))
    return Error(ErrorCode::kRefused,
                 fmt::format("journal {} is an unfinished move or restore to these nodes: {}",
                             journal, kAdviceWhenUnfinished));
  return std::nullopt;
}

}  // namespace varve
