#include "journal/quorum/election/newer_lineage.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "base/result.h"
#include "journal/wire/node_connection.h"

namespace varve {

Task<Result<wire::CopyState>> look_at_any_lineage(Seams seams, std::string address,
                                                  JournalIdentity journal,
                                                  std::chrono::nanoseconds timeout) {
  wire::Open open;
  open.journal = journal.name;
  CO_ASSIGN_OR_RETURN(const OpenedConnection node,
                      co_await open_connection(seams, address, std::move(open), timeout));
  const auto* copy = std::get_if<wire::CopyState>(&node.opened);
  if (copy == nullptr || copy->namespace_id != journal.namespace_id)
    co_return fail(ErrorCode::kForeign,
                   fmt::format("{} has no copy of this journal {}", address, journal.name));
  co_return *copy;
}

std::optional<Error> superseded_by(const JournalIdentity& journal, const wire::CopyState& copy,
                                   const std::string& address) {
  if (copy.lineage <= journal.lineage) return std::nullopt;
  return Error(
      ErrorCode::kForeign,
      fmt::format("{} has journal {} in lineage {}, and this is lineage {}: an operator has let "
                  "that copy continue; stop the old node, and add it as a new member",
                  address, journal.name, copy.lineage, journal.lineage));
}

}  // namespace varve
