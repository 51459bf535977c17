#include "journal/quorum/copy_audit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstddef>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"
#include "journal/lost_journal.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kCopyAuditTimeout{700};
constexpr std::chrono::milliseconds kCopyAuditPause{200};

struct CopyCensus {
  std::size_t pending = 0;
  std::size_t present = 0;
  std::size_t absent = 0;      // the node runs, and has started without a copy
  std::set<std::string> lost;  // addresses of the nodes without a copy, the absent ones too
  Signal changed;
};

// A writer of epoch 0 hears what would stop any writer, and changes nothing (R92).
Task<void> ask_for_copy(Seams seams, JournalIdentity journal, std::string address,
                        CopyCensus& census) {
  wire::Open open = wire::Open::of(journal, wire::OpenAppend());
  const Result<OpenedConnection> answer =
      co_await open_or_be_refused(seams, address, std::move(open), kCopyAuditTimeout);
  if (const auto* refusal = answer ? std::get_if<wire::Refusal>(&answer->opened) : nullptr) {
    const ErrorCode code = refusal->code;
    if (code == ErrorCode::kNotFound) ++census.absent;
    if (code == ErrorCode::kNotFound || code == ErrorCode::kDamaged)
      census.lost.insert(address);
    else if (code == ErrorCode::kInvalidArgument || code == ErrorCode::kNoSpace)
      ++census.present;
  }
  --census.pending;
  census.changed.raise();
}

Task<Result<std::string>> search_lost_copies(Seams seams, JournalIdentity journal,
                                             std::vector<std::string> voters) {
  CopyCensus census;
  census.pending = voters.size();
  Tasks questions;
  for (const std::string& address : voters)
    questions.add(ask_for_copy(seams, journal, address, census));
  // When half of the voters have their copies, a node that hangs cannot change the result.
  while (census.pending > 0 && 2 * census.present < voters.size()) co_await census.changed.wait();
  const bool most_are_lost = 2 * census.lost.size() > voters.size();
  // A node that has started empty may only be a new disk, while the others are down.
  const bool none_is_known = census.present == 0 && census.lost.size() > census.absent;
  if (!most_are_lost && !none_is_known) co_return std::string();
  co_return fmt::format("the files of journal {} are missing or corrupt on {}{}", journal.name,
                        fmt::join(census.lost, ", "),
                        most_are_lost ? "" : ", and no other node shows a copy");
}

}  // namespace

Task<Result<void>> audit_copies(Seams seams, JournalIdentity journal, std::string configuration) {
  const Result<Configuration> decoded = decode_configuration(as_bytes(configuration));
  // The nodes of a journal that has moved away may be cleared.
  if (!decoded || gone_to(*decoded)) co_return ok();
  std::vector<std::string> voters;
  for (const Member& member : decoded->members)
    if (member.role == MemberRole::kVoter && !is_directory(member))
      voters.push_back(member.address);
  const LossSearch search = [&] { return search_lost_copies(seams, journal, voters); };
  co_return co_await confirm_loss(seams.clock, kCopyAuditPause, search);
}

}  // namespace varve
