// Stories in which apply() throws: a bug, two builds that disagree about a bug, and a lack of
// memory. verdicts.h checks what is shown meanwhile. No story has an operator who skips a
// transaction or restarts a replica: the service must return by itself.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/image_files.h"
#include "tests/simulation/simulate/program.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

using Witness = Verdicts::Witness;

// --- Risky transactions ---

// `bug`: nullopt if the transaction only needs much memory.
void submit_risky(Stage& stage, Sender& sender, std::optional<std::size_t> bug) {
  Programs& programs = stage.programs;
  // A standby that has the memory may show a transaction before it reads the leader's skip (R172).
  const Verdicts::Id id =
      stage.history.verdicts.submit(bug ? programs.bugs.at(*bug).witness : Witness::kLeader);
  if (bug) programs.bugs.at(*bug).transactions.insert(id);
  stage.say(fmt::format("{} submits risky transaction {}", sender.name(), id));
  sender.enqueue(risky_text(id), [&stage, id, token = programs.unanswered](
                                     const Result<Committed>& result) mutable {
    token = nullptr;
    stage.say(fmt::format("risky transaction {}: {}", id, result ? "done" : result.error().text()));
    if (result) stage.count("risky transactions that are acknowledged");
    if (!result && result.error().cause() == ErrorCause::kSkipped)
      stage.count("risky transactions that are refused");
    stage.history.verdicts.told(id, result);
  });
}

// Mostly a few, and now and then 64 at once.
void submit_some_risky(Stage& stage, std::optional<std::size_t> bug) {
  std::vector<Sender*> senders = stage.senders();
  std::erase_if(senders, [](const Sender* sender) { return !sender->may_submit(); });
  if (senders.empty()) return;
  for (auto left = stage.random().percent(10) ? 64 : 1 + stage.random().below(3); left > 0;
       --left) {
    Sender& sender = *stage.one_of(senders);
    submit_risky(stage, sender, bug);
    if (stage.random().percent(30)) sender.submit();
  }
}

void work_with_bug(Stage& stage, std::size_t bug) {
  for (auto left = 1 + stage.random().below(3); left > 0; --left) {
    stage.pass(stage.up_to(stage.busy_time() / 2));
    submit_some_risky(stage, bug);
  }
  stage.work();
}

// The second settle() lets each replica get past the last of the risky transactions.
void settle_risky(Stage& stage) {
  stage.settle();
  stage.await("a risky transaction gets no answer",
              [&stage] { return stage.programs.unanswered.use_count() == 1; });
  stage.settle();
}

std::size_t add_bug(Stage& stage, unsigned revision) {
  Programs& programs = stage.programs;
  programs.bugs.push_back(
      {.build = build_name(programs.usual, revision), .is_undone = stage.random().percent(75)});
  return programs.bugs.size() - 1;
}

// The next leaders at which apply() fails die before they can skip the transaction.
void doom_leaders(Stage& stage, unsigned leaders) {
  stage.programs.doomed_leaders = leaders;
  stage.until_healed([&stage] { stage.programs.doomed_leaders = 0; });
}

// --- One build ---

void lose_the_leader_for_good(Stage& stage, std::size_t bug) {
  stage.come_to_rest();
  doom_leaders(stage, 1);
  work_with_bug(stage, bug);
  stage.await(
      "the leader does not meet the bug", [&stage] { return stage.programs.doomed_leaders == 0; },
      [&stage, bug] { submit_some_risky(stage, bug); });
  // A pair without an arbiter needs the node that has lost its power with the leader.
  if (!stage.site->has(kArbiter) && stage.site->has(kTwoNodes))
    for (Node* node : stage.site->members) node->kept_down = false;
  work_with_bug(stage, bug);
  stage.await_write("after the leader has died before its skip");
  stage.count("bugs that a successor gets past");
}

void meet_bug_amid_faults(Stage& stage, std::size_t bug) {
  if (stage.random().percent(50)) doom_leaders(stage, 1 + stage.random().below(3));
  for (auto left = 1 + stage.random().below(3); left > 0; --left) {
    work_with_bug(stage, bug);
    stage.pass(stage.up_to(stage.busy_time()));
    if (stage.random().percent(40)) stage.strike();
    stage.pass(stage.up_to(stage.lease + 1s));
  }
}

// The apply() of one host is not deterministic. If that host takes over from a leader that is gone,
// it may skip what that leader has acknowledged.
void meet_bug_on_one_host(Stage& stage, std::size_t number) {
  stage.come_to_rest();
  const bool strikes = stage.random().percent(40);
  Bug& bug = stage.programs.bugs.at(number);
  bug.only_at = stage.one_of(stage.hosts())->name();
  bug.witness = strikes ? Witness::kNobody : Witness::kLeader;
  work_with_bug(stage, number);
  stage.pass(stage.up_to(stage.busy_time()));
  if (strikes) stage.strike();
  stage.pass(stage.up_to(stage.lease + 1s));
  stage.count("bugs of one host");
}

// --- Two builds ---

void stop_cleanly(Stage& stage, Host& host) {
  if (!host.is_awake()) return;
  stage.say(host.name() + " closes");
  host.close();
  stage.until([&host] { return !host.runs() || host.is_closed(); }, 10s + (8 * stage.busy_time()));
}

void fail_over(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr) return;
  const std::uint64_t how = stage.random().below(4);
  if (how == 0) stop_cleanly(stage, *active);
  if (how <= 1) active->kill();
  if (how == 2) active->lose_power();
  if (how == 3) active->call(active->core().step_down());
}

// No build that is left could apply what the mended build has acknowledged. So the replicas need an
// image from after that. Where they cannot ask their leader for it, the operator does.
void roll_the_last_host_back(Stage& stage, Host& last, std::size_t bug, unsigned revision) {
  stage.come_to_rest();
  work_with_bug(stage, bug);
  stage.pass(stage.up_to(stage.busy_time()));
  if (!stage.site->has(kElections)) {
    settle_risky(stage);
    const TxId due = stage.history.last_txid();
    const auto order = [&stage] {
      if (Host* active = stage.leader()) active->call(active->core().checkpoint());
    };
    order();
    stage.await(
        "no image is made before a rollback", [&] { return newest_image_of_journal(stage) >= due; },
        order);
  }
  stop_cleanly(stage, last);
  install_revision(stage, last, revision);
  work_with_bug(stage, bug);
  stage.settle();
  stage.count("rollbacks of a mend on all hosts");
}

// One host after the other. `mended`: the revision that lacks the bug.
void roll_revision(Stage& stage, std::vector<Host*> hosts, unsigned revision, std::size_t bug,
                   unsigned mended) {
  const auto is_mended = [&](const Host* host) {
    return stage.programs.revision_of(host->name()) == mended;
  };
  while (!hosts.empty()) {
    Host& host = *stage.one_of(hosts);
    std::erase(hosts, &host);
    if (stage.programs.revision_of(host.name()) == revision) continue;
    const bool is_last = is_mended(&host) && std::ranges::count_if(stage.hosts(), is_mended) == 1;
    if (is_last && stage.random().percent(70)) {
      roll_the_last_host_back(stage, host, bug, revision);
      continue;
    }
    work_with_bug(stage, bug);
    if (stage.random().percent(60)) stop_cleanly(stage, host);
    install_revision(stage, host, revision);
    stage.pass(stage.up_to(stage.lease + (2 * stage.busy_time())));
    if (stage.random().percent(25)) doom_leaders(stage, 1);
    work_with_bug(stage, bug);
    stage.pass(stage.up_to(stage.busy_time()));
    if (stage.random().percent(40)) fail_over(stage);
    if (stage.random().percent(25)) stage.strike();
    stage.pass(stage.up_to(stage.lease + 300ms));
    // Without a mended host, an acknowledged transaction may be in no image. The replicas then wait
    // for the next rollout.
    if (stage.random().percent(60) && std::ranges::any_of(stage.hosts(), is_mended)) stage.settle();
  }
}

// --- Memory ---

// Of all hosts, of the leader, or of any one.
void take_memory(Stage& stage) {
  Programs& programs = stage.programs;
  std::vector<Host*> victims = stage.hosts();
  if (Host* active = stage.leader(); stage.random().percent(60))
    victims = {active != nullptr && stage.random().percent(50) ? active : stage.one_of(victims)};
  for (const Host* victim : victims) {
    const bool undoes = stage.random().percent(60);
    stage.say(fmt::format("{} lacks memory, and {}", victim->name(),
                          undoes ? "undoes that" : "cannot undo that"));
    programs.short_of_memory[victim->name()] = undoes;
  }
  stage.until_healed([&programs] { programs.short_of_memory.clear(); });
}

}  // namespace

bool meet_a_bug(Stage& stage) {
  Programs& programs = stage.programs;
  stage.settle();
  const std::size_t bug = add_bug(stage, programs.revision);
  const std::uint64_t installs = programs.installs;
  const std::uint64_t story = stage.random().below(100);
  if (story < 20)
    meet_bug_on_one_host(stage, bug);
  else if (story < 50 && stage.site->has(kStandbys))
    lose_the_leader_for_good(stage, bug);
  else
    meet_bug_amid_faults(stage, bug);
  // An old program lacks the bug, and may have acknowledged the transaction before it was replaced.
  if (programs.installs != installs) install_revision_everywhere(stage, ++programs.revisions);
  settle_risky(stage);
  if (!programs.bugs.at(bug).only_at.empty()) programs.bugs.at(bug).transactions.clear();
  return true;
}

// A new build mends a bug, or brings one. All hosts have the build without the bug in the end.
bool let_builds_disagree(Stage& stage) {
  Programs& programs = stage.programs;
  stage.settle();
  unsigned buggy = programs.revision;
  unsigned mended = ++programs.revisions;
  const bool brings_bug = stage.random().percent(30);
  if (brings_bug) std::swap(buggy, mended);
  const std::size_t bug = add_bug(stage, buggy);
  const auto some_hosts = [&stage] {
    std::vector<Host*> hosts = stage.hosts();
    if (stage.random().percent(30)) hosts.resize(1 + stage.random().below(hosts.size()));
    return hosts;
  };
  if (!brings_bug) roll_revision(stage, some_hosts(), mended, bug, mended);
  roll_revision(stage, some_hosts(), buggy, bug, mended);
  roll_revision(stage, stage.hosts(), mended, bug, mended);
  install_revision_everywhere(stage, mended);
  settle_risky(stage);
  return true;
}

bool run_out_of_memory(Stage& stage) {
  take_memory(stage);
  if (stage.random().percent(20)) doom_leaders(stage, 1);
  submit_some_risky(stage, std::nullopt);
  return true;
}

bool wait_out_a_lack_of_memory(Stage& stage) {
  std::vector<Time> starts;
  for (const Host* host : stage.hosts()) starts.push_back(host->started_at());
  take_memory(stage);
  for (auto left = 1 + stage.random().below(4); left > 0; --left) {
    submit_some_risky(stage, std::nullopt);
    stage.work();
    stage.pass(stage.up_to(2 * stage.lease));
  }
  settle_risky(stage);
  for (std::size_t i = 0; i < starts.size(); ++i)
    demand(stage.host(i).started_at() == starts[i],
           stage.host(i).name() + " has needed a restart after a lack of memory");
  return true;
}

void submit_while_memory_is_short(Stage& stage) {
  if (!stage.programs.short_of_memory.empty() && stage.random().percent(30))
    submit_some_risky(stage, std::nullopt);
}

}  // namespace varve::sim
