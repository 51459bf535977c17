// What an operator does with the user's program: upgrades, rollbacks, bugs and poison transactions.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/program.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/admin/skip_command.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

void install(Stage& stage, Host& host, Build build) {
  Programs& programs = stage.programs;
  if (programs.build_of(host.name()) == build) return;
  stage.say(fmt::format("{} gets build {}", host.name(), static_cast<int>(build)));
  programs.unusual[host.name()] = build;
  programs.newest = std::max(programs.newest, build);
  host.kill();
}

// One host after the other, amid work and faults.
void roll(Stage& stage, std::vector<Host*> hosts, Build build) {
  while (!hosts.empty()) {
    Host* host = stage.one_of(hosts);
    std::erase(hosts, host);
    install(stage, *host, build);
    if (stage.random().percent(40)) stage.strike();
    if (stage.random().percent(50)) stage.settle();
    stage.work();
    stage.pass(stage.up_to(stage.busy_time() + 300ms));
  }
}

bool is_outdated(const Host& host) {
  std::string problem = host.problem();
  if (host.runs()) problem = host.core().unfit().value_or(Error(ErrorCode::kIo, "")).text();
  return problem.find("outdated") != problem.npos || problem.find("a newer") != problem.npos;
}

void restart_the_poisoned(Stage& stage) {
  for (Process* process : stage.processes()) {
    if (!stage.programs.poisoned.contains(process->name())) continue;
    process->kill();
    process->pages().lose_all();  // all simulated builds have one id
  }
}

// The Skip record of a run with an unknown outcome may be committed, and purged since. The command
// then refuses, as it does for each transaction that is in an image.
Task<Result<void>> skip_once(Stage& stage, JournalConsole& console, SkipOptions options) {
  const Result<void> skipped = co_await ha_skip(console, stage.site->url(), options);
  const bool is_passed = stage.history.last_txid() > *options.txids.begin();
  if (!skipped && skipped.error().code() == ErrorCode::kNotFound && is_passed) co_return ok();
  co_return skipped;
}

void skip_poison(Stage& stage, TxId txid) {
  SkipOptions options{.txids = {txid}, .images = stage.host(0).images()};
  if (stage.site->is_file())
    stage.stop_programs();
  else
    options.images = "/op/" + stage.new_name("skip");
  insist(stage, fmt::format("ha skip {}", txid.value),
         [&](JournalConsole& console) { return skip_once(stage, console, options); });
  stage.start_programs();
}

}  // namespace

void submit_new_operations(Stage& stage) {
  for (Sender* sender : stage.senders())
    if (sender->may_submit()) sender->submit(Fitness::kNew);
}

bool upgrade_the_program(Stage& stage) {
  Programs& programs = stage.programs;
  const Build old = programs.usual;
  if (old == Build::kTwoVersions) return false;
  stage.settle();  // a log without transactions would get the new version at once
  const bool only_schema = old == Build::kFirst && stage.random().percent(50);
  Build build = only_schema ? Build::kNewSchema : Build::kTwoVersions;
  const std::uint64_t outdated = programs.outdated;
  std::vector<Host*> first = stage.hosts();
  const bool rolls_back = stage.random().percent(40);
  if (rolls_back) first.resize(1 + stage.random().below(first.size()));
  roll(stage, first, build);
  if (rolls_back) {
    stage.count("rollbacks");
    roll(stage, first, old);
    stage.settle();
    if (programs.outdated == outdated)
      build = old;
    else
      roll(stage, stage.hosts(), build);
  }
  demand(programs.outdated == outdated || (only_schema && stage.has("new-operations")),
         "a program is outdated, and nothing new was used");
  programs.usual = programs.newest = build;
  programs.unusual.clear();
  return true;
}

// As when a machine comes back from an old installation.
bool start_an_old_program(Stage& stage) {
  Programs& programs = stage.programs;
  if (programs.usual == Build::kFirst || !programs.unusual.empty()) return false;
  Host& host = *stage.one_of(stage.hosts());
  install(stage, host, Build::kFirst);
  stage.until_healed([&stage, &host] {
    install(stage, host, stage.programs.usual);
    stage.programs.unusual.erase(host.name());
  });
  return true;
}

bool get_past_poison(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr || !active->may_submit()) return false;
  Programs& programs = stage.programs;
  const std::string poison = fmt::format("poison{:020}", stage.now().count());
  programs.poisons[poison] = stage.random().percent(50);
  programs.poisoned_at.reset();
  programs.poisoned.clear();
  const SubmissionId id{{stage.random().uuid(), active->core().applied()}, 1};
  active->submit_numbered(id, poison, [](const Result<Committed>&) {});
  stage.work();
  stage.pass(stage.up_to(stage.busy_time()));
  stage.strike();
  stage.pass(stage.up_to(stage.lease + 1s));
  if (programs.poisoned_at && stage.random().percent(70)) {
    stage.count("poison that is skipped");
    skip_poison(stage, programs.poisoned_at.value_or(TxId()));
  } else {
    stage.count("poison that is mended");
    programs.poisons.erase(poison);
    restart_the_poisoned(stage);
  }
  stage.settle();
  return true;
}

// Protocol R152 to R155. Only a bug of all replicas, amid no other fault, must need no operator.
bool meet_a_bug(Stage& stage) {
  Programs& programs = stage.programs;
  const std::size_t number = programs.bugs.size();
  if (number == 64) return false;
  stage.settle();
  Host* active = stage.leader();
  if (active == nullptr || !active->may_submit()) return false;
  Bug bug;
  if (stage.random().percent(40)) bug.only_at = stage.one_of(stage.hosts())->name();
  if (stage.random().percent(40)) bug.kills = active->name();
  programs.bugs.push_back(bug);
  programs.poisoned.clear();
  const Time began = stage.now();
  const std::uint64_t setbacks = stage.history.setbacks();
  stage.work();
  active->submit_numbered({{stage.random().uuid(), active->core().applied()}, 1},
                          fmt::format("bug{}", number),
                          [&programs, number](const Result<Committed>& result) {
                            if (result || result.error().cause() == ErrorCause::kSkipped)
                              programs.bugs.at(number).has_taken_effect = result.has_value();
                          });
  stage.work();
  stage.pass(stage.up_to(stage.busy_time()));
  const bool is_struck = stage.random().percent(40) && stage.strike();
  stage.pass(stage.up_to(stage.lease + 1s));
  if (is_struck || !bug.only_at.empty() || !stage.is_calm_since(began)) {
    stage.count("bugs that are mended");
    programs.bugs.at(number).is_mended = true;
    restart_the_poisoned(stage);
  } else {
    stage.count(bug.kills.empty() ? "bugs that are skipped" : "bugs before a failover");
  }
  stage.settle();
  std::optional<bool> expected;
  if (stage.history.setbacks() == setbacks) expected = programs.bugs.at(number).has_taken_effect;
  for (const Host* host : stage.hosts()) {
    if (!host->runs()) continue;
    const bool has_it = ((host->state().bugs() >> number) & 1U) != 0;
    demand(has_it == expected.value_or(has_it),
           fmt::format("{} differs from the others or from the reply at bug {}", host->name(),
                       number));
    expected = has_it;
  }
  return true;
}

// The dead end. An outdated program is replaced after a while.
void tend_the_programs(Stage& stage) {
  Programs& programs = stage.programs;
  if (programs.dead.empty() && programs.unusual.empty() && programs.usual == programs.newest)
    return;
  for (Host* host : stage.hosts()) {
    if (programs.dead.erase(host->name()) > 0) host->kill();
    if (programs.build_of(host->name()) == programs.newest || !is_outdated(*host)) continue;
    if (!stage.random().percent(2)) continue;
    stage.count("outdated programs");
    ++programs.outdated;
    install(stage, *host, programs.newest);
  }
}

// Protocol R86 must raise no false alarm.
void replays_gave_the_same_states(Stage& stage) {
  demand(!stage.world.log_contains("gives another state than the last process"),
         "a replay has given another state than the last process had");
}

}  // namespace varve::sim
