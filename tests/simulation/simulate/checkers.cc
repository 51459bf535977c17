// What must hold, beside the history (history.h): at each tick, after each step, and at the end.
// A checker is a function and a row in one of the three tables.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/result.h"
#include "editlog/verify/log_verifier.h"
#include "fsimage/image_names.h"
#include "journal/backup/backup_completion.h"
#include "journal/kinds/journal_kind.h"
#include "journal/node/copy/journal_copy.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

using Checker = void (*)(Stage&);

// --- At each tick ---

void holds_never_overlap(Stage& stage) {
  const Host* holding = nullptr;
  for (const Host* host : stage.hosts()) {
    if (!host->holds()) continue;
    if (holding != nullptr)
      stage.judge.broken(fmt::format("{} and {} hold at one moment", holding->name(), host->name()),
                         Rule::kOneHold);
    holding = host;
  }
}

void views_agree_with_the_verdicts(Stage& stage) {
  for (Host* host : stage.hosts())
    if (const std::optional<View> view = host->runs() ? host->new_view() : std::nullopt)
      stage.history.verdicts.shown("a view of " + host->name(), view->txid(),
                                   Tally::effects_in(*view->state()));
}

// --- After each step ---

void a_purged_log_has_its_image(Stage& stage) {
  for (const Node* node : stage.site->members) {
    if (node->copy() == nullptr) continue;
    const auto log = node->copy()->log();
    const TxId start = log->start().position.txid;
    if (start == TxId() || log->end().txid == start) continue;
    stage.count("purged logs with an image");
    const auto reaches = [start](const std::string& name) {
      return parse_image_name(name) >= start;
    };
    demand(std::ranges::any_of(node->disk().list(Node::kImages), reaches),
           fmt::format("the log of {} begins behind txid {}, and no image reaches there",
                       node->name(), start.value));
  }
}

void nodes_keep_their_invariants(Stage& stage) {
  for (const Node* node : stage.nodes())
    if (node->copy() != nullptr) node->copy()->check_invariants();
}

// Rule R131. A backup that begins with the image of a restored journal has no gap.
void the_running_backup_has_no_gap(Stage& stage) {
  if (!stage.has("running-backup")) return;
  const bool was_full = stage.full_until >= Time(0) || stage.plan.is_on("tight-store");
  if (was_full || stage.plan.is_on("backup-loses-data")) return;
  const std::string gap = fmt::format("the log of {} begins anew after them", stage.vault);
  for (const std::string& line : stage.world.log_lines())
    demand(line.find(gap) == std::string::npos || line.find("txids 1 to ") != std::string::npos,
           "no disk was full, and the running backup has a gap: " + line);
  stage.count("running backups without a gap");
}

// --- At the end, in this order ---

void all_submitters_get_their_answers(Stage& stage) {
  stage.settle();
  stage.writes = false;
  for (Sender* sender : stage.senders())
    if (sender->may_submit()) sender->submit();
  for (const Sender* sender : stage.senders())
    stage.await(sender->name() + " gets no answer",
                [sender] { return sender->runs() && sender->has_heard_all(); });
  stage.writes = true;
  stage.settle();
}

Task<void> ask_for_outcomes(Stage& stage, Host& active, bool& done) {
  const auto tickets = stage.history.tickets();
  for (std::size_t i = 0; i < tickets.size(); i += 1 + (tickets.size() / 6)) {
    const Result<Outcome> outcome = co_await active.core().outcome(tickets[i].second);
    if (!outcome || *outcome == Outcome::kUnknownYet) continue;
    stage.count("outcomes of tickets");
    stage.history.told_outcome(tickets[i].first, *outcome);
  }
  done = true;
}

void tickets_have_true_outcomes(Stage& stage) {
  stage.await("nobody leads", [&stage] { return stage.leader() != nullptr; });
  const auto done = std::make_shared<bool>(false);
  kj::Promise<void> asking = ask_for_outcomes(stage, *stage.leader(), *done);
  stage.leader()->call(asking.attach(std::shared_ptr(done)));
  stage.await("a ticket gets no answer", [&done] { return *done; });
}

Task<Result<LogVerification>> verify_copy(Seams seams, std::string path) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await seams.disk.open_directory(path));
  co_return co_await verify_log(*directory);
}

void demand_no_damage(const std::string& where, const Result<LogVerification>& verified) {
  if (!verified) throw Violation{fmt::format("verifying {}: {}", where, verified.error().text())};
  for (const LogFinding& found : verified->findings.all())
    demand(found.kind != LogFinding::Kind::kDamage,
           fmt::format("verify finds damage in {}/{}: {}", where, found.file, found.what));
}

Task<Result<void>> verify_directory(JournalConsole& console, JournalUrl url,
                                    Result<LogVerification>& verified) {
  verified = co_await kind_of(url).verify_files(console.seams(), url, nullptr);
  co_return ok();
}

void verify_finds_no_damage(Stage& stage) {
  stage.stop_programs();
  for (Node* node : stage.site->members) {
    node->kill();
    demand_no_damage(node->name(),
                     stage.world.wait(verify_copy(node->machine().seams(), Node::kCopy)));
  }
  if (stage.site->folder().empty()) return;
  if (stage.site->has(kFileServer)) stage.pass(2s);  // what the dead have sent arrives
  Result<LogVerification> verified;
  const Result<void> ran = run_calmly(stage, "log verify", [&](JournalConsole& console) {
    return verify_directory(console, stage.site->url(), verified);
  });
  demand(ran.has_value(), "verify does not end");
  demand_no_damage(stage.site->address(), verified);
}

// The history notices when the next write does not follow all earlier ones.
void the_disks_alone_have_all(Stage& stage) {
  for (Process* process : stage.processes()) process->lose_power();
  if (stage.site->has(kElections)) {
    for (Host* host : stage.hosts()) {
      host->power_on();
      host->lose_images();
    }
  }
  stage.start_programs();
  if (!stage.site->archive().empty()) {
    take_away(stage, stage.site->archive());  // that is no damage
    stage.until([&stage] { return !stage.host(0).problem().empty() || stage.host(0).runs(); }, 30s);
  }
  stage.settle();
}

// A replica reports the damage, or has the true history. Only the loss of the newest object of the
// log leaves no trace.
void damage_in_a_store_misleads_nobody(Stage& stage) {
  if (!stage.site->has(kStore)) return;
  stage.stop_programs();
  stage.pass(100ms);
  SimStore& store = stage.stores.at(stage.site->store());
  StoreNames names = store.names("");
  std::erase_if(names, [](const std::string& name) { return name.starts_with("replicas"); });
  const std::string name = stage.one_of(names);
  StoreBytes& bytes = store.objects.at(name);
  stage.say("damage to " + name);
  if (!bytes.empty() && (name == names.back() || stage.random().percent(50)))
    bytes.at(stage.random().below(bytes.size())) ^= std::byte{4};
  else
    store.objects.erase(name);
  stage.judge.excuse(Rule::kNoFalseAlarm);
  stage.start_programs();
  const Time patience = 2 * stage.lease + 1s;
  stage.count(stage.until_written(patience) < patience ? "damage beside a stored log"
                                                       : "damage that stops a stored log");
  stage.stop_programs();
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
}

void a_backup_has_what_it_promised(Stage& stage) {
  if (stage.backups.empty()) return;
  const auto some = std::next(stage.backups.begin(),
                              static_cast<long>(stage.random().below(stage.backups.size())));
  stage.count("restores at the end");
  const auto kind = stage.one_of<std::string_view>({"file", "quorum-3", "shared", "store"});
  restore_backup(stage, {some->first, some->second}, *find_kind(kind), false);
}

constexpr auto kEachTick = std::to_array<Checker>({
    holds_never_overlap,
    a_watch_has_one_request,
    views_agree_with_the_verdicts,
});

constexpr auto kEachStep = std::to_array<Checker>({
    a_purged_log_has_its_image,
    nodes_keep_their_invariants,
    the_running_backup_has_no_gap,
});

constexpr auto kAtTheEnd = std::to_array<Checker>({
    all_submitters_get_their_answers,
    tickets_have_true_outcomes,
    queries_are_answered,
    due_timers_expire,
    watchers_have_the_newest_answer,
    mirrors_have_the_newest_state,
    the_running_backup_catches_up,
    check_each_step,
    verify_finds_no_damage,
    the_disks_alone_have_all,
    replays_gave_the_same_states,
    damage_in_a_store_misleads_nobody,
    a_backup_has_what_it_promised,
});

}  // namespace

void the_running_backup_catches_up(Stage& stage) {
  if (!stage.has("running-backup")) return;
  const TxId due = stage.history.last_txid();
  std::string error;
  const auto has_caught_up = [&] { return stage.backups[stage.vault] >= due; };
  try {
    // A purge may write the entry at the same moment, and so undo an order.
    for (int orders = 0;; ++orders) {
      error.clear();
      stage.await(
          "the backup does not catch up",
          [&] { return has_caught_up() || error.contains("backup --forget"); },
          [&] { error = stage.leader() ? stage.leader()->status().backup.last_error : ""; });
      if (has_caught_up()) return;
      // The target was emptied, or a power loss has taken the entry (B5).
      stage.count("orders to begin a backup anew");
      const Result<void> ordered =
          run_calmly(stage, "backup --forget", [&stage](JournalConsole& console) {
            return forget_backup(console.seams(), stage.site->url(), std::string(kReplicasBackup));
          });
      demand(ordered && orders < 3, "without faults, the order does not begin the backup anew");
    }
  } catch (Violation& violation) {
    violation.text += ": " + error;
    throw;
  }
}

void check_each_tick(Stage& stage) {
  for (const Checker check : kEachTick) check(stage);
}

void check_each_step(Stage& stage) {
  for (const Checker check : kEachStep) check(stage);
}

void audit(Stage& stage) {
  for (const Checker check : kAtTheEnd) check(stage);
  stage.judge.throw_if_broken();
}

}  // namespace varve::sim
