#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "editlog/format/log_level.h"
#include "journal/admin/reign_transfer.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/health/prometheus_writer.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/lease_setting.h"
#include "journal/wire/program_rules.h"
#include "tools/admin/commands.h"
#include "tools/admin/lost_backups.h"
#include "tools/admin/name_matching.h"
#include "tools/admin/replica_printer.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

void print_who_leads(Viewer& console, const wire::ReplicaInfo& leader, const std::string& line) {
  if (!console.options().json) return console.out().write(line);
  JsonWriter json(console.out());
  json.begin_object();
  json.field("leader", leader.name);
  json.field("address", leader.address);
  json.end_object();
  json.end_line();
}

// As on a node's page, no other metric follows, so no alert fires.
void print_metrics_of_closed(TextSink& out, const std::string& journal) {
  PrometheusWriter metrics;
  metrics.family("varve_journal_closed", "gauge",
                 "1 when the journal is closed or has moved away. It then has no other metric.");
  metrics.sample({{"journal", journal}}, std::uint64_t{1});
  out.write(metrics.text());
}

// The image of a large state takes long. The command ends at once when the replica does.
constexpr std::chrono::hours kImagePatience{2};

// Prints the active replica's answer. Scripts expect one line of a checkpoint on the standard
// output, so its further lines are notes.
Task<Result<std::string>> give_order(Viewer& console, ReplicaSurvey& watch, FoundReplica leader,
                                     wire::ReplicaOrder order) {
  const Result<std::string> answer = co_await watch.order(std::move(leader), order, kImagePatience);
  if (!answer) console.problem(answer.error());
  std::istringstream lines(answer.value_or(""));
  const bool has_notes = order.kind == wire::ReplicaOrder::Kind::kCheckpoint;
  bool is_first = true;
  for (std::string line; std::getline(lines, line); is_first = false) {
    if (has_notes && !is_first)
      console.note(line);
    else
      console.out().write(escaped(line) + "\n");
  }
  co_return answer;
}

// The leader itself cannot tell that when all ports are closed (R163).
bool is_unreached(const ReplicaFindings& findings, Uuid leader) {
  const auto some_standby_has = [&](std::vector<Uuid> wire::Readiness::*list) {
    return std::ranges::any_of(findings.replicas, [&](const FoundReplica& one) {
      return std::ranges::count(one.info.readiness.*list, leader) > 0;
    });
  };
  return some_standby_has(&wire::Readiness::unreached) &&
         !some_standby_has(&wire::Readiness::reached);
}

}  // namespace

Task<void> ha_status(Viewer& console, JournalUrl journal, bool as_metrics) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), journal);
  while (!watch->has_heard_all()) co_await watch->when_changed();
  ReplicaFindings findings = watch->findings();
  std::optional<Error> ended = co_await find_ending(console.seams(), journal, findings);
  if (ended) {
    if (as_metrics) co_return print_metrics_of_closed(console.out(), findings.journal);
    findings.no_leader = std::move(ended);
  }
  // A command may write there without a heartbeat, and the metrics would call that writer dead.
  if (as_metrics && !replicas_meet_at(journal) && findings.replicas.empty() &&
      findings.gone.empty())
    co_return console.problem(findings.lack_of_leader());
  if (as_metrics) co_return print_replica_metrics(console.out(), findings);
  if (findings.redundancy().split_brain())
    console.problem("both copies continued alone, so the journal has two histories");
  // First, so that it stands above the table.
  if (const FoundReplica* leader = findings.leader(); leader == nullptr)
    console.problem(findings.lack_of_leader());
  else if (is_unreached(findings, leader->info.id))
    console.problem(fmt::format("{} leads, and no standby can connect to its address {}",
                                leader->info.name, leader->info.address));
  if (console.options().json)
    print_replicas_json(console.out(), findings);
  else
    print_replicas(console.out(), findings);
  const std::vector<WorkFinding> lost =
      co_await find_lost_backups(console.seams(), journal, findings);
  for (const WorkFinding& backup : lost) console.note(backup.text);
}

Task<void> ha_transfer(Viewer& console, JournalUrl journal, std::string to) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  while (watch->findings().leader() == nullptr && !watch->has_heard_all())
    co_await watch->when_changed();
  const ReplicaFindings findings = watch->findings();
  const FoundReplica* leader = findings.leader();
  std::set<std::string> names = replicas_named(findings, to);
  // A replica in a container may have had another name before its last start.
  std::erase_if(names, [&](const std::string& name) { return findings.find(name) == nullptr; });
  if (names.size() > 1) {
    console.problem(fmt::format("{} stands for several replicas; name one of them: {}", to,
                                fmt::join(names, ", ")));
    co_return;
  }
  if (!names.empty()) to = *names.begin();
  // While elections are paused nobody may lead: then the named one does when it is told to.
  const FoundReplica* asked = leader != nullptr ? leader : findings.find(to);
  if (asked == nullptr) {
    console.problem(findings.lack_of_leader());
    co_return;
  }
  if (leader != nullptr && leader->info.name == to) {
    print_who_leads(console, leader->info, fmt::format("{} leads already\n", to));
    co_return;
  }
  Clock& clock = console.seams().clock;
  const auto began = clock.now();
  const Result<void> done = co_await watch->transfer(*asked, to);
  const std::chrono::duration<double, std::milli> took = clock.now() - began;
  if (done) {
    const std::string before = leader == nullptr ? "" : " instead of " + escaped(leader->info.name);
    const FoundReplica* named = findings.find(to);
    print_who_leads(console, named != nullptr ? named->info : wire::ReplicaInfo{.name = to},
                    fmt::format("{} leads{}, after {:.0f} ms\n", to, before, took.count()));
    co_return;
  }
  console.problem(done.error());
  if (done.error().code() == ErrorCode::kClosed || done.error().code() == ErrorCode::kIo)
    console.note("the leader may have changed all the same; `varve ha status` shows who leads");
}

Task<void> ha_pause(Viewer& console, JournalUrl journal, std::chrono::seconds time) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  const auto seconds = static_cast<std::uint32_t>(time.count());
  const Result<void> done = co_await watch->pause(seconds);
  if (!done)
    console.problem(done.error());
  else if (seconds == 0)
    console.out().write("the replicas take over by themselves again\n");
  else
    console.out().write(
        fmt::format("no replica takes over by itself for {}; `varve ha resume` "
                    "ends that, `varve ha transfer` works all the same\n",
                    seconds_text(seconds)));
}

Task<void> ha_set_lease(Viewer& console, JournalUrl journal, std::chrono::milliseconds lease) {
  if (!kind_of(journal).traits().has_nodes) {
    console.problem(
        "only a quorum's election timeout can be changed while it runs; here the option "
        "store_lease sets it: in a store when the journal is made, in a shared directory when a "
        "replica starts");
    co_return;
  }
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  while (!watch->has_heard_all()) co_await watch->when_changed();
  const ReplicaFindings findings = watch->findings();
  const FoundReplica* leader = findings.leader();
  if (leader == nullptr) {
    console.problem(findings.lack_of_leader());
    co_return;
  }
  const std::string before = lease_text(lease_of(findings.configuration));
  if (lease == lease_of(findings.configuration)) {
    console.out().write(fmt::format("the election timeout is {} already\n", before));
    co_return;
  }
  const Result<void> done =
      co_await set_lease(console.seams(), findings.identity(), leader->node, lease);
  if (!done) {
    console.problem(done.error());
    co_return;
  }
  console.out().write(
      fmt::format("the election timeout is {} instead of {}\n", lease_text(lease), before));
}

Task<void> ha_checkpoint(Viewer& console, JournalUrl journal) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  while (!watch->has_heard_all()) co_await watch->when_changed();
  const ReplicaFindings findings = watch->findings();
  const FoundReplica* leader = findings.leader();
  if (leader == nullptr)
    console.problem(findings.lack_of_leader());
  else
    static_cast<void>(co_await give_order(console, *watch, *leader, wire::ReplicaOrder()));
}

Task<void> ha_finalize_upgrade(Viewer& console, JournalUrl journal, bool force) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  while (!watch->has_heard_all()) co_await watch->when_changed();
  const ReplicaFindings findings = watch->findings();
  const FoundReplica* leader = findings.leader();
  if (leader == nullptr) {
    console.problem(findings.lack_of_leader());
    co_return;
  }
  // The leader makes this check too, but only if it gets an order.
  if (const Result<void> newest = findings.check_leader_is_newest(force); !newest) {
    console.problem(newest.error());
    co_return;
  }
  const wire::ReplicaOrder order{wire::ReplicaOrder::Kind::kFinalizeUpgrade, force};
  const Result<std::string> finalized = co_await give_order(console, *watch, *leader, order);
  if (finalized && finalized->empty())
    console.out().write(
        fmt::format("there is nothing to finalize: the log has all that {} brings\n",
                    escaped(leader->info.name)));
}

Task<void> ha_wait_active(Viewer& console, JournalUrl journal, std::chrono::seconds timeout,
                          std::string other_than) {
  kj::Own<ReplicaSurvey> watch = survey_replicas(console.seams(), std::move(journal));
  Clock& clock = console.seams().clock;
  const std::chrono::nanoseconds until = clock.now() + timeout;
  while (true) {
    const ReplicaFindings findings = watch->findings();
    const FoundReplica* leader = findings.leader();
    const std::chrono::nanoseconds now = clock.now();
    const std::set<std::string> unwanted = replicas_named(findings, other_than);
    const bool is_unknown = !other_than.empty() && unwanted.empty();
    const bool may_become_known = is_unknown && !watch->has_heard_all() && now < until;
    if (leader != nullptr && !unwanted.contains(leader->info.name) && !may_become_known) {
      // The journal forgets a dead replica, so an unknown name is no failure.
      if (is_unknown)
        console.note(fmt::format("no replica has the name or address {}", other_than));
      const std::string address = escaped(leader->info.address);
      print_who_leads(
          console, leader->info,
          fmt::format("{}{}{}\n", escaped(leader->info.name), address.empty() ? "" : " ", address));
      co_return;
    }
    if (now >= until) {
      console.problem(fmt::format("waited {} s: {}", timeout.count(),
                                  leader == nullptr ? findings.lack_of_leader().text()
                                                    : fmt::format("{} still leads", other_than)));
      co_return;
    }
    co_await watch->when_changed().exclusiveJoin(clock.after(until - now));
  }
}

}  // namespace varve
