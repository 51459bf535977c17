// What an operator does with the user's program: upgrades, rollbacks and poison transactions.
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
  ++programs.installs;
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

void install_revision(Stage& stage, Host& host, unsigned revision) {
  if (stage.programs.revision_of(host.name()) == revision) return;
  stage.say(fmt::format("{} gets revision {}", host.name(), revision));
  stage.programs.other_revisions[host.name()] = revision;
  host.kill();
}

void install_revision_everywhere(Stage& stage, unsigned revision) {
  for (Host* host : stage.hosts()) install_revision(stage, *host, revision);
  stage.programs.revision = revision;
  stage.programs.other_revisions.clear();
}

// The transaction ends the process of each build (protocol R87). Its leader's host skips it.
// With another build, or without that host's page, nobody knows whether it was acknowledged. The
// replicas then wait for an operator.
bool get_past_poison(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr || !active->may_submit()) return false;
  Programs& programs = stage.programs;
  const std::string poison = fmt::format("poison{:020}", stage.now().count());
  programs.poisons.insert(poison);
  programs.poisoned_at.reset();
  const std::uint64_t installs = programs.installs;
  const std::uint64_t endangered_pages = programs.endangered_pages;
  const bool had_other_build = !programs.unusual.empty();
  const SubmissionId id{{stage.random().uuid(), active->core().applied()}, 1};
  active->submit_numbered(id, poison, [](const Result<Committed>&) {});
  stage.work();
  stage.pass(stage.up_to(stage.busy_time()));
  const bool gets_other_build = stage.random().percent(50);
  if (gets_other_build) install_revision_everywhere(stage, ++programs.revisions);
  stage.strike();
  stage.pass(stage.up_to(stage.lease + 1s));
  if (!gets_other_build && programs.installs == installs && !had_other_build &&
      programs.endangered_pages == endangered_pages) {
    stage.count("poison that needs no operator");
  } else if (programs.poisoned_at && stage.random().percent(70)) {
    stage.count("poison that is skipped");
    skip_poison(stage, programs.poisoned_at.value_or(TxId()));
  } else {
    stage.count("poison that is mended");
    programs.poisons.erase(poison);
    install_revision_everywhere(stage, ++programs.revisions);
  }
  stage.settle();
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
