#include "tests/simulation/simulate/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/simulate/faults.h"
#include "tools/admin/safe_to_stop.h"
#include "tools/doctor/cluster_checks.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// The tools promise no time. This is far more than any failover takes.
constexpr Time kHealthyWriteMax = 1min;

// --- Faults that stay as they are, so that no new one comes after a tool has spoken ---

Host& mostly_a_standby(Stage& stage) {
  Host* host = stage.one_of(stage.hosts());
  return host != stage.leader() ? *host : *stage.one_of(stage.hosts());
}

void refuse_as_writer(Stage& stage, Host& host) {
  if (!stage.site->has(kNodes)) {
    stage.say(host.name() + " may only read its stores");
    stage.store_filters[host.name()] = [&host](const SimStoreCall& call) -> Result<void> {
      const bool reads = call.verb == SimStoreCall::kGet || call.verb == SimStoreCall::kList;
      if (reads || call.sender != &host.machine().clock()) return {};
      return fail(ErrorCode::kPermission, "this login may only read");
    };
    return stage.until_healed([&stage] { stage.store_filters.clear(); });
  }
  const Node* surely = stage.one_of(stage.site->members);
  for (Node* node : stage.site->members) {
    if (node != surely && stage.random().percent(40)) continue;
    stage.say(fmt::format("{} refuses {} as a writer", node->name(), host.name()));
    node->no_writers.insert(host.name());
    stage.until_healed([node] { node->no_writers.clear(); }, 2s);
  }
}

void close_port(Stage& stage, Host& host) {
  stage.say("no client reaches " + host.name());
  stage.world.network().cut(listen_address(host.name()));
  stage.until_healed([] {});
}

void expire(Stage& stage, Host& host) {
  stage.say(fmt::format("the certificate of {} expires", host.name()));
  stage.world.network().end_certificate(host.name());
  stage.until_healed([] {}, 2s);
}

// The nodes whose disks store nothing any more.
using BadDisks = std::set<const Process*>;

void harm_a_disk(Stage& stage, Node& node, BadDisks& bad) {
  SimDisk& disk = node.disk();
  const std::uint64_t how = stage.random().below(4);
  const char* fault = std::array{"hangs", "is full", "is read-only", "fails"}[how];
  stage.say(fmt::format("the disk of {} {} for good", node.name(), fault));
  stage.count(fmt::format("health: a disk {}", fault));
  bad.insert(&node);
  if (how == 0) disk.set_latency({.sync = 1h});
  if (how == 1) {
    disk.set_capacity(1);
    stage.full_until = Time::max();
  }
  if (how == 2) disk.set_read_only(true);
  if (how == 3) disk.inject({.op = SimOp::kWrite, .times = SimFault::kForever});
  // Only a restart of the machine ends a call that hangs. It also spares the wait for a failed log.
  stage.until_healed([&stage, &node, &disk, how] {
    if (how == 1) stage.full_until = stage.now();
    disk.set_latency(stage.good_disk(node));
    disk.set_capacity(std::nullopt);
    disk.set_read_only(false);
    disk.clear_faults();
    node.lose_power();
  });
}

void harm_lastingly(Stage& stage, BadDisks& bad) {
  Host& host = mostly_a_standby(stage);
  const std::uint64_t how = stage.random().below(stage.site->has(kNodes) ? 14 : 6);
  // A leader that may not write any more stops by itself, but only at its next write.
  if (how <= 1 && !stage.site->has(kNodes) && host.leads()) return;
  if (how <= 1 || how == 6) return refuse_as_writer(stage, host);
  if (how == 2) return close_port(stage, host);
  if (how == 3) return expire(stage, host);
  if (how == 4) return cut_power(stage, host);
  if (how == 5) return put_to_sleep(stage, host);
  if (how == 7 && !stage.site->arbiter().empty()) return take_away(stage, stage.site->arbiter());
  Node& node = *stage.one_of(stage.site->members);
  if (how == 8) return kill(stage, node);
  if (how >= 10) return harm_a_disk(stage, node, bad);
  if (host.leads()) return;
  stage.say(fmt::format("the link from {} to {} is cut", host.name(), node.name()));
  stage.world.network().cut(host.name(), node.name());
  stage.until_healed([] {});
}

// --- The tools ---

Task<void> run_and_note(std::function<Task<void>(Seams)> tool, Seams seams, bool& done) {
  co_await tool(seams);
  done = true;
}

// Unlike run_calmly(), it heals nothing.
void run_amid_faults(Stage& stage, const std::function<Task<void>(Seams)>& tool) {
  bool done = false;
  Server& workstation = stage.workstation();
  workstation.start();
  KJ_DEFER(workstation.kill());
  workstation.call(run_and_note(tool, workstation.seams(), done));
  demand(stage.until([&done] { return done; }, 3min), "a tool does not end");
}

Task<void> keep_verdict(Seams seams, JournalUrl url, std::vector<std::string> names,
                        std::chrono::seconds timeout, StopVerdict& verdict) {
  verdict = co_await judge_stop(seams, std::move(url), std::move(names), timeout);
}

Task<void> keep_diagnosis(Seams seams, JournalUrl url, Diagnosis& diagnosis) {
  co_await check_cluster(seams, std::move(url), diagnosis);
}

using Stopping = std::optional<std::vector<Process*>>;  // nullopt: the tool objects

Stopping ask_safe_to_stop(Stage& stage) {
  const std::vector<Host*> hosts = stage.hosts();
  Host* host = stage.leader();
  if (host == nullptr || stage.random().percent(30)) host = stage.one_of(hosts);
  std::vector<Process*> stopping{host};
  if (stage.site->has(kNodes) && stage.random().percent(70))
    stopping.push_back(stage.site->members.at(std::ranges::find(hosts, host) - hosts.begin()));
  std::vector<std::string> names(stopping.size());
  std::ranges::transform(stopping, names.begin(), &Process::name);
  // The news of a standby is older than that of the leader, so it seems behind at first.
  const auto timeout = std::chrono::ceil<std::chrono::seconds>(stage.lease + stage.busy_time());
  StopVerdict verdict;
  run_amid_faults(stage, [&](Seams seams) {
    return keep_verdict(seams, stage.site->url(), names, timeout, verdict);
  });
  stage.say(fmt::format("safe-to-stop {}: {} {}", fmt::join(names, " "),
                        verdict.objection.value_or("no objection"),
                        fmt::join(verdict.untried, "; ")));
  return verdict.objection || !verdict.untried.empty() ? Stopping() : stopping;
}

// All is well when it finds no problem, and a standby that can take over.
Stopping ask_the_doctor(Stage& stage) {
  Diagnosis diagnosis;
  run_amid_faults(stage,
                  [&](Seams seams) { return keep_diagnosis(seams, stage.site->url(), diagnosis); });
  bool has_standby = false;
  std::vector<Process*> leader;
  for (const DoctorFinding& finding : diagnosis.findings()) {
    stage.say(fmt::format("doctor: {} {}: {}", finding.check, finding.subject, finding.text));
    if (finding.verdict != Severity::kFine) continue;
    has_standby = has_standby || finding.check == "standby";
    for (Host* host : stage.hosts())
      if (finding.check == "leader" && finding.text == host->name() + " leads")
        leader.push_back(host);
  }
  const bool is_well = diagnosis.count(Severity::kProblem) == 0 && has_standby && !leader.empty();
  return is_well ? leader : Stopping();
}

// --- Their word ---

// Its connections are new, and so they meet all faults.
bool a_new_client_writes(Stage& stage) {
  Sender& client = *stage.senders().back();
  client.kill();
  const auto written = std::make_shared<bool>(false);
  return stage.until(
      [&] {
        if (!*written && client.may_submit() && client.has_heard_all())
          client.submit(Fitness::kFit, 0, [written] { *written = true; });
        return *written;
      },
      kHealthyWriteMax);
}

void demand_writes(Stage& stage, const std::string& when) {
  demand(stage.until_written(kHealthyWriteMax) < kHealthyWriteMax, "no write works " + when);
  if (!stage.has("clients")) return;
  demand(a_new_client_writes(stage), "no new client can write " + when);
  stage.count("health: writes of new clients");
}

}  // namespace

bool refuse_a_writer(Stage& stage) {
  refuse_as_writer(stage, *stage.one_of(stage.hosts()));
  return true;
}

bool shut_out_clients(Stage& stage) {
  close_port(stage, *stage.one_of(stage.hosts()));
  return true;
}

bool end_a_certificate(Stage& stage) {
  expire(stage, *stage.one_of(stage.hosts()));
  return true;
}

std::optional<std::string> tool_that_agrees(Stage& stage) {
  const bool asks_doctor = stage.random().percent(50);
  if (!(asks_doctor ? ask_the_doctor(stage) : ask_safe_to_stop(stage))) return std::nullopt;
  return asks_doctor ? "the doctor" : "safe-to-stop";
}

bool take_the_tools_at_their_word(Stage& stage) {
  const std::size_t faults = std::array<std::size_t, 6>{0, 1, 1, 2, 2, 3}[stage.random().below(6)];
  BadDisks bad;
  for (std::size_t i = 0; i < faults; ++i) harm_lastingly(stage, bad);
  // What a replica has said before a fault may still be on its way.
  stage.pass(200ms + stage.busy_time() / 2 + stage.up_to(1s));
  const bool asks_doctor = stage.random().percent(35);
  const std::string tool = asks_doctor ? "the doctor" : "safe-to-stop";
  const Stopping stopping = asks_doctor ? ask_the_doctor(stage) : ask_safe_to_stop(stage);
  if (!stopping) {
    stage.count(fmt::format("health: {} objects {} faults", tool, faults > 0 ? "amid" : "without"));
    // The doctor rightly objects to slow disks and links too.
    demand(faults > 0 || asks_doctor || stage.site->has(kTwoNodes),
           "without faults, safe-to-stop objects");
    return true;
  }
  stage.count(fmt::format("health: {} agrees {} faults", tool, faults > 0 ? "amid" : "without"));
  // A full disk still takes the next writes, so these would not show that it was counted.
  demand(!asks_doctor || bad.empty(), "the doctor overlooks a bad disk");
  const std::vector<Node*>& members = stage.site->members;
  const auto good = std::ranges::count_if(members, [&](const Process* node) {
    return !bad.contains(node) && std::ranges::count(*stopping, node) == 0;
  });
  const std::size_t needed = stage.site->has(kTwoNodes) ? 1 : members.size() / 2 + 1;
  demand(bad.empty() || std::cmp_greater_equal(good, needed), tool + " counts on a bad disk");
  // safe-to-stop says nothing of a leader that shall stop.
  const bool speaks_of_leader = asks_doctor || std::ranges::count(*stopping, stage.leader()) == 0;
  if (stage.random().percent(30) && speaks_of_leader)
    demand_writes(stage, "although " + tool + " agrees");
  for (Process* process : *stopping) {
    if (process == stage.leader()) stage.count("health: stops of the leader");
    const bool node_stays = std::ranges::count(*stopping, &process->disk_owner()) == 0;
    (node_stays || stage.random().percent(50) ? kill : cut_power)(stage, *process);
  }
  demand_writes(stage, "after a stop to which " + tool + " has agreed");
  return true;
}

}  // namespace varve::sim
