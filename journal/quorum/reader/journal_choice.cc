#include "journal/quorum/reader/journal_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/host_port.h"
#include "base/result.h"
#include "base/uuid.h"

namespace varve {
namespace {

struct VotedJournal {
  std::set<Uuid> voters;          // the disks or replicas that have shown this journal
  std::set<std::string> members;  // the addresses that any copy of the journal names

  bool has_member(const JournalVote& host) const {
    return std::ranges::any_of(
        members, [&](const std::string& member) { return is_same_address(member, host.address); });
  }
};

Error no_clear_journal(std::span<const JournalVote> votes) {
  std::string text = "no majority of the address shows one journal:";
  for (const JournalVote& vote : votes) {
    if (vote.namespace_id.is_nil())
      text += fmt::format(" {} shows none;", vote.address);
    else
      text += fmt::format(" {} has namespace {};", vote.address, to_hex(vote.namespace_id));
  }
  return {ErrorCode::kForeign,
          text + " check where these names lead, and name the members as the journal does"};
}

}  // namespace

Result<JournalChoice> choose_journal(std::span<const JournalVote> votes) {
  std::map<Uuid, VotedJournal> journals;
  for (const JournalVote& vote : votes) {
    if (vote.namespace_id.is_nil()) continue;
    VotedJournal& journal = journals[vote.namespace_id];
    journal.voters.insert(vote.voter);
    journal.members.insert(vote.members.begin(), vote.members.end());
  }
  if (journals.empty()) return JournalChoice();
  for (const auto& [namespace_id, journal] : journals)
    if (2 * journal.voters.size() > votes.size()) return JournalChoice{namespace_id, true};

  // No journal has a majority. That also happens in two valid cases: one node of a pair is down, or
  // the address is outdated and only one of its hosts is still a member. So keep each journal whose
  // members include a host of the address. This test drops another cluster's journal, whose members
  // are other hosts. Also keep a journal whose copies name no members, as in an unfinished move.
  std::erase_if(journals, [votes](const auto& one) {
    const VotedJournal& journal = one.second;
    return !journal.members.empty() &&
           std::ranges::none_of(votes, [&](const auto& host) { return journal.has_member(host); });
  });
  if (journals.size() != 1) return fail(no_clear_journal(votes));
  const auto& [namespace_id, journal] = *journals.begin();
  // Refuse to choose while a host that is no member of this journal has not answered yet. That host
  // may still show another journal.
  for (const JournalVote& vote : votes)
    if (vote.is_awaited && !journal.has_member(vote)) return fail(no_clear_journal(votes));
  return JournalChoice{namespace_id, false};
}

}  // namespace varve
