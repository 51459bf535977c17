#include "journal/quorum/status/copy_audit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"
#include "journal/lost_journal.h"
#include "journal/quorum/rules/pair_rule.h"
#include "journal/wire/image_client.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/start_question.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kCopyAuditTimeout{700};
constexpr std::chrono::milliseconds kCopyAuditPause{200};
// The time that a node gets for the checks of a start, which read its newest segment.
constexpr std::chrono::seconds kStartCheckTimeout{8};

enum class CopyPresence : std::uint8_t {
  kUnknown,  // the node has given no useful answer
  kPresent,
  kAbsent,  // the node runs, and has started without a copy
  kLost,    // the copy's files are missing or corrupt
  kFailed,  // the node runs, and its copy takes no more writes
};

// Counts the answers of the voters.
struct CopyCensus {
  std::size_t pending = 0;     // voters whose answer is still missing
  std::size_t present = 0;     // voters with CopyPresence::kPresent
  std::size_t absent = 0;      // voters with CopyPresence::kAbsent
  std::set<std::string> lost;  // addresses of the nodes without a copy, the absent ones too
  Signal changed;              // raised after each answer

  Task<void> count(std::string address, Task<CopyPresence> answer) {
    const CopyPresence copy = co_await std::move(answer);
    if (copy == CopyPresence::kPresent) ++present;
    if (copy == CopyPresence::kAbsent) ++absent;
    if (copy == CopyPresence::kAbsent || copy == CopyPresence::kLost) lost.insert(address);
    CHECK(pending > 0, address);
    --pending;
    changed.raise();
  }

  // Describes the loss of the journal, or returns an empty text if the answers prove no loss. The
  // journal survives the loss of `bearable` copies.
  std::string finding(const std::string& journal, std::size_t bearable) const {
    const bool too_many_are_lost = lost.size() > bearable;
    // A node that has started without a copy proves no loss by itself: its disk may be new, while
    // the other nodes are down.
    const bool none_is_known = present == 0 && lost.size() > absent;
    if (!too_many_are_lost && !none_is_known) return {};
    return fmt::format("the files of journal {} are missing or corrupt on {}{}", journal,
                       fmt::join(lost, ", "),
                       too_many_are_lost ? "" : ", and no other node shows a copy");
  }
};

// Connects as a writer of epoch 0. The node refuses that writer and changes nothing, but its error
// code tells the state of its copy (R92).
Task<CopyPresence> ask_for_copy(Seams seams, JournalIdentity journal, std::string address) {
  wire::Open open = wire::Open::of(journal, wire::OpenAppend());
  const Result<OpenedConnection> answer =
      co_await open_or_be_refused(seams, address, std::move(open), kCopyAuditTimeout);
  const auto* refusal = answer ? std::get_if<wire::Refusal>(&answer->opened) : nullptr;
  if (refusal == nullptr) co_return CopyPresence::kUnknown;
  const ErrorCode code = refusal->code;
  if (code == ErrorCode::kNotFound) co_return CopyPresence::kAbsent;
  if (code == ErrorCode::kDamaged) co_return CopyPresence::kLost;
  if (code == ErrorCode::kIo) co_return CopyPresence::kFailed;
  const bool is_present = code == ErrorCode::kInvalidArgument || code == ErrorCode::kNoSpace;
  co_return is_present ? CopyPresence::kPresent : CopyPresence::kUnknown;
}

Task<Result<std::string>> search_lost_copies(Seams seams, JournalIdentity journal,
                                             std::vector<std::string> voters) {
  CopyCensus census;
  census.pending = voters.size();
  Tasks questions;
  for (const std::string& address : voters)
    questions.add(census.count(address, ask_for_copy(seams, journal, address)));
  // Stop waiting when half of the voters have their copies. The journal is not lost then, whatever
  // the other nodes answer.
  while (census.pending > 0 && 2 * census.present < voters.size()) co_await census.changed.wait();
  co_return census.finding(journal.name, voters.size() / 2);
}

// Returns the addresses of the voters that are nodes. Returns none if the journal has moved away,
// because the operator may then delete the old copies, and that is no loss.
std::vector<std::string> voters_to_ask(const Configuration& configuration) {
  std::vector<std::string> voters;
  if (gone_to(configuration)) return voters;
  for (const Member& member : configuration.members)
    if (member.role == MemberRole::kVoter && !is_directory(member))
      voters.push_back(member.address);
  return voters;
}

// Asks each voter whether it could start again, and whether its log and its images lead to the txid
// `applied`.
class StartCensus {
 public:
  StartCensus(Seams seams, JournalIdentity journal, TxId applied)
      : seams_(seams), journal_(std::move(journal)), applied_(applied) {}

  // `needed`: a start needs this many of the voters.
  Task<Result<TxId>> run(std::vector<std::string> voters, std::size_t needed) {
    copies_.pending = voters.size();
    Tasks questions;
    for (const std::string& address : voters) questions.add(copies_.count(address, ask(address)));
    // Stop waiting once enough voters have proved that a start works. A slow node cannot change
    // that result.
    while (copies_.pending > 0 && !(copies_.present >= needed && has_state_ && has_image_))
      co_await copies_.changed.wait();
    const std::string finding = copies_.finding(journal_.name, voters.size() - needed);
    if (!finding.empty()) co_return fail(journal_lost(finding));
    // Each commit was stored by a majority. So data is lost if a majority lacks the applied txid.
    if (2 * behind_ > voters.size())
      co_return fail(journal_lost(
          fmt::format("most nodes of journal {} lack txid {}", journal_.name, applied_.value)));
    if (!has_state_)
      co_return fail(ErrorCode::kIo, fmt::format("no node with txid {} answers", applied_.value));
    co_return has_image_ ? TxId() : log_start_;
  }

 private:
  Task<CopyPresence> ask(std::string address) {
    const CopyPresence presence = co_await ask_for_copy(seams_, journal_, address);
    // Check a copy that takes no more writes (kFailed) too. The node stops a copy after a failed
    // append, and lost files may be the reason why that append failed.
    if (presence != CopyPresence::kPresent && presence != CopyPresence::kFailed) co_return presence;
    const Result<void> starts =
        co_await ask_about_start(seams_, address, journal_, kStartCheckTimeout);
    if (!starts && starts.error().code() == ErrorCode::kDamaged) co_return CopyPresence::kLost;
    if (presence == CopyPresence::kFailed) co_return presence;
    if (!starts) co_return CopyPresence::kUnknown;
    kj::Own<NodeConnection> connection;
    const Result<wire::CopyState> state =
        co_await ask_for_state(seams_, address, journal_, connection, kCopyAuditTimeout);
    if (!state || state->removed) co_return CopyPresence::kUnknown;
    const Result<std::vector<wire::HeldImage>> images =
        co_await ask_for_images(seams_, address, journal_, TxId(), kCopyAuditTimeout);
    const TxId image = images && !images->empty() ? images->front().position.txid : TxId();
    if (state->end().txid < applied_) {
      ++behind_;
    } else {
      has_state_ = true;
      has_image_ = has_image_ || image >= state->start.position.txid;
      log_start_ = std::max(log_start_, state->start.position.txid);
    }
    co_return CopyPresence::kPresent;
  }

  Seams seams_;
  const JournalIdentity journal_;
  const TxId applied_;
  CopyCensus copies_;
  std::size_t behind_ = 0;  // voters whose log ends below applied_
  bool has_state_ = false;  // some voter's log reaches applied_
  bool has_image_ = false;  // a voter that reaches applied_ has an image for its log's start
  TxId log_start_;          // the highest start of the logs that reach applied_
};

}  // namespace

Task<Result<void>> audit_copies(Seams seams, JournalIdentity journal, std::string configuration) {
  const Result<Configuration> decoded = decode_configuration(as_bytes(configuration));
  if (!decoded) co_return ok();
  const std::vector<std::string> voters = voters_to_ask(*decoded);
  const LossSearch search = [&] { return search_lost_copies(seams, journal, voters); };
  co_return co_await confirm_loss(seams.clock, kCopyAuditPause, search);
}

// audit_copies() repeats its search to confirm a loss, but this function asks only once. Each node
// already repeats its own check before it reports a failure (R141). Also, the nodes may be shutting
// down, and would not answer a second round.
Task<Result<TxId>> check_start_of_copies(Seams seams, JournalIdentity journal,
                                         std::string configuration, TxId applied) {
  CO_ASSIGN_OR_RETURN(const Configuration decoded, decode_configuration(as_bytes(configuration)));
  const std::vector<std::string> voters = voters_to_ask(decoded);
  if (voters.empty()) co_return TxId();
  // One voter of a pair is enough, because the arbiter lets that voter continue alone.
  const std::size_t needed = has_ballot(decoded) ? 1 : (voters.size() / 2) + 1;
  StartCensus census(seams, std::move(journal), applied);
  co_return co_await census.run(voters, needed);
}

}  // namespace varve
