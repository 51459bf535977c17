#include "tests/simulation/cluster/cluster_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

bool votes(const Member& member) {
  return member.role == MemberRole::kVoter;
}

std::size_t count_voters(const Configuration& configuration) {
  return static_cast<std::size_t>(std::ranges::count_if(configuration.members, votes));
}

}  // namespace

void ClusterChecks::check_rms() {
  note_counted();
  for (RmMachine& rm : machines_.rms())
    if (rm.runs()) check_rm(rm);
  for (RmMachine& rm : machines_.rms()) {
    if (!rm.runs()) continue;
    if (const QuorumWriter* writer = rm.process->beginning()) check_new_reign(rm.name, *writer);
    if (const QuorumWriter* writer = rm.process->quorum()) check_committed(rm.name, *writer);
  }
}

void ClusterChecks::check_rm(RmMachine& rm) {
  ClusterHistory& history = record_.history();
  history.demand(2, rm.process->broken().empty(), [&] { return rm.process->broken(); });
  // While something is damaged, a reader may hear of it: perhaps no other member answers.
  const std::string damage = rm.process->take_damage();
  history.demand(7, damage.empty() || damage_.any(), [&] { return damage; });
  if (QuorumWriter* writer = rm.process->quorum()) {
    writer->check_invariants();
    history.committed(writer->committed(), rm.name);
  }
}

void ClusterChecks::note_counted() {
  for (RmMachine& rm : machines_.rms()) {
    const QuorumWriter* writer = rm.runs() ? rm.process->quorum() : nullptr;
    if (writer == nullptr) continue;
    for (const MemberView& view : writer->members())
      record_.history().count(view.member.disk, view.acknowledged);
  }
}

void ClusterChecks::check_stranger() {
  JournalCopy* copy = machines_.stranger().copy();
  if (copy == nullptr) return;
  record_.history().demand(3, copy->log()->promised().value == 0, [&] {
    return fmt::format("another cluster's journal promised epoch {}",
                       copy->log()->promised().value);
  });
}

std::size_t ClusterChecks::voters_without(const Configuration& configuration,
                                          const std::function<bool(JournalCopy&)>& has) const {
  std::size_t without = 0;
  for (const auto& node : machines_.nodes()) {
    JournalCopy* copy = node->copy();
    if (copy == nullptr || copy->failure() || !damage_.good(node->name())) continue;
    const bool is_voter = std::ranges::any_of(configuration.members, [&](const Member& m) {
      return m.disk == copy->log()->disk_id() && votes(m);
    });
    if (is_voter && !has(*copy)) ++without;
  }
  return without;
}

// A writer begins only with the promises of a majority, and with what another writer committed.
void ClusterChecks::check_new_reign(const std::string& rm, const QuorumWriter& writer) {
  const Configuration& configuration = writer.configuration();
  const Epoch epoch = writer.epoch();
  const std::size_t without = voters_without(
      configuration, [&](JournalCopy& copy) { return copy.log()->promised() >= epoch; });
  const std::size_t voters = count_voters(configuration);
  record_.history().demand(3, voters - without >= majority_of(configuration), [&] {
    return fmt::format(
        "{} goes on with epoch {}, whose promise is not on the disks of {} of {} voters", rm,
        epoch.value, without, voters);
  });
  const LogPosition committed = writer.committed();
  const auto [begun, first] = begun_.try_emplace(epoch, committed);
  record_.history().demand(1, committed == begun->second || committed.epoch == epoch, [&] {
    return fmt::format(
        "{} of epoch {} takes txid {} of epoch {} for committed, by nothing of its own", rm,
        epoch.value, committed.txid.value, committed.epoch.value);
  });
}

void ClusterChecks::check_committed(const std::string& rm, const QuorumWriter& writer) {
  const Configuration& configuration = writer.configuration();
  const LogPosition committed = writer.committed();
  if (committed.txid < configuration.txid) return;
  const std::size_t without = voters_without(
      configuration, [&](JournalCopy& copy) { return !is_lower(copy.log()->end(), committed); });
  const std::size_t voters = count_voters(configuration);
  record_.history().demand(1, voters - without >= majority_of(configuration), [&] {
    return fmt::format(
        "{} has committed txid {} of epoch {}, which is not on the disks of {} of {} voters", rm,
        committed.txid.value, committed.epoch.value, without, voters);
  });
}

void ClusterChecks::check_node(ClusterNode& node) {
  node.check(record_.history(), damage_.impaired(node.name()));
  JournalCopy* copy = node.copy();
  if (copy == nullptr) return;
  if (copy->failure() || copy->log()->tail_certain())
    unknown_tails_.erase(node.name());
  else if (unknown_tails_.insert(node.name()).second)
    ++record_.count("unknown tails");
}

bool ClusterChecks::watch_tails() {
  bool any = false;
  for (const auto& node : machines_.nodes()) {
    JournalCopy* copy = node->copy();
    if (copy == nullptr || copy->failure() || node->went_off()) continue;
    const bool unknown = !copy->log()->tail_certain();
    any = any || unknown;
    if (unknown == unknown_tails_.contains(node->name())) continue;
    note_counted();
    check_node(*node);
  }
  return any;
}

}  // namespace varve
