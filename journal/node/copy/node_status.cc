#include "journal/node/copy/node_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "journal/directory_member.h"

namespace varve {
namespace {

// A node of several journals stays of use to the others, unless its own replica has lost the copy.
bool is_unready_without(const NodeStatus& status, const JournalCopyStatus& removed) {
  const auto is_in_use = [](const JournalCopyStatus& copy) {
    return !copy.removed && !gone_to(copy.configuration);
  };
  return std::ranges::none_of(status.journals, is_in_use) ||
         (status.replica && status.replica->journal == removed.name);
}

// An idle journal shows no lag, so only the other members can tell that a leader misses this node.
bool awaits_leader(const NodeStatus& status, const JournalCopyStatus& copy) {
  if (copy.writer_connected || !copy.reigns.empty()) return false;
  const bool awaits_first_answer = status.others.empty() && !status.unchecked.empty();
  return awaits_first_answer ||
         std::ranges::contains(status.others, copy.name, &OtherNode::led_journal);
}

}  // namespace

std::vector<CopyFinding> judge_copy(const JournalCopyStatus& copy) {
  std::vector<CopyFinding> all;
  if (!copy.failure.empty()) all.push_back({true, "stopped", "takes nothing more: " + copy.failure});
  if (!copy.refusal.empty())
    all.push_back({true, "no room", "refuses appends: " + copy.refusal});
  else if (copy.is_full)
    all.push_back({true, "no room", "the disk has no room for its next segment"});
  if (!copy.leaders_refusal.empty())
    all.push_back({true, "refused", "the leader refuses " + copy.leaders_refusal});
  if (!copy.tail_certain)
    all.push_back({true, "uncertain",
                   fmt::format("where its log ends is not certain; what is proven ends at txid {}",
                               copy.end.txid.value)});
  // An older segment is mended while appends go on. Corruption in the newest one stops them.
  if (!copy.newest_damage.empty())
    all.push_back({true, "damaged", "the newest segment is corrupt: " + copy.newest_damage});
  for (const std::string& damage : copy.damage)
    if (damage != copy.newest_damage) all.push_back({false, "damaged", "corruption: " + damage});
  if (!copy.pulling_from.empty())
    all.push_back({false, "catching up", "missing segments come from " + copy.pulling_from});
  if (!copy.pull_problem.empty())
    all.push_back({false, "behind", "cannot fetch what it misses: " + copy.pull_problem});
  if (!copy.image_problem.empty())
    all.push_back(
        {false, "old image", "cannot fetch the newest image: " + copy.image_problem, "image"});
  if (copy.removed)
    all.push_back({false, "removed",
                   "this copy was removed from the members and takes nothing: stop the node, "
                   "delete the directory, start it"});
  else if (is_closed(copy.configuration))
    all.push_back({false, "closed", "it is closed, and takes no more writes"});
  else if (const std::optional<std::string> home = gone_to(copy.configuration))
    all.push_back({false, "moved",
                   "it has moved to " + departure_text(*home) + " and takes no writer here"});
  else if (!copy.member)
    all.push_back({false, "not a member", "its configuration does not name this copy"});
  // The node is ready without a copy that gets no appends any more.
  if (gone_to(copy.configuration))
    for (CopyFinding& finding : all) finding.stops_appends = false;
  return all;
}

std::vector<std::string> reasons_not_ready(const NodeStatus& status,
                                           const JournalCopyStatus* only) {
  constexpr std::uint64_t kHangUs = std::chrono::microseconds(kHangTime).count();
  std::vector<std::string> reasons;
  if (status.silent_us >= kHangUs)
    reasons.push_back(fmt::format(
        "the node has done nothing for {} s: a call to its disk hangs, or it gets no processor",
        status.silent_us / 1'000'000));
  if (status.disk_call_us >= kHangUs)
    reasons.push_back(fmt::format("the disk of {} hangs: a call has not ended for {} s",
                                  status.directory, status.disk_call_us / 1'000'000));
  if (status.draining) reasons.emplace_back("the node is draining: it is being stopped");
  if (status.disk_free_bytes < status.disk_reserve_bytes)
    reasons.push_back(fmt::format("the disk of {} has {} bytes free, less than the reserve of {}",
                                  status.directory, status.disk_free_bytes,
                                  status.disk_reserve_bytes));
  else if (status.disk_free_bytes < status.segment_bytes)
    reasons.push_back(fmt::format("the disk of {} has {} bytes free, less than a segment of {}",
                                  status.directory, status.disk_free_bytes, status.segment_bytes));
  else if (!status.disk_problem.empty())
    reasons.push_back("the disk takes no write: " + status.disk_problem);
  if (!status.certificate_problem.empty()) reasons.push_back(status.certificate_problem);
  for (const std::string& unopened : status.unopened)
    reasons.push_back(fmt::format("a journal cannot be opened: {}", unopened));
  using Copies = std::span<const JournalCopyStatus>;
  for (const JournalCopyStatus& copy : only == nullptr ? Copies(status.journals) : Copies(only, 1))
    for (const CopyFinding& finding : judge_copy(copy))
      if (finding.stops_appends)
        reasons.push_back(fmt::format("journal {}: {}", copy.name, finding.text));
  return reasons;
}

std::string verdict_of(const NodeStatus& status, const JournalCopyStatus* only) {
  return fmt::format("{}", fmt::join(reasons_not_ready(status, only), "; "));
}

std::string share_problem_of(const NodeStatus& status) {
  for (const JournalCopyStatus& copy : status.journals) {
    const Configuration& members = copy.configuration;
    if (gone_to(members) || (copy.removed && !is_unready_without(status, copy))) continue;
    if (copy.removed)
      return fmt::format(
          "journal {}: this node was removed from the members; to add it again, stop it and delete "
          "{} first",
          copy.name, copy.directory);
    // Of a pair, only the other voter may continue alone until one more record is committed.
    const bool has_just_returned = !members.only.is_nil() && members.only != copy.disk;
    if (!copy.member || copy.role == MemberRole::kLearner || has_just_returned)
      return fmt::format("journal {}: this node has no vote yet", copy.name);
    if (copy.is_behind) return fmt::format("journal {}: this node catches up", copy.name);
    if (awaits_leader(status, copy))
      return fmt::format("journal {}: the leader has not reached this node since its start",
                         copy.name);
  }
  return {};
}

}  // namespace varve
