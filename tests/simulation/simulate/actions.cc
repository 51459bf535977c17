// What an operator does. Each action calls the function behind a command, amid the faults. The
// command is often killed half way, and is then run again as the manual says.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/result.h"
#include "journal/admin/member_change.h"
#include "journal/backup/backup_completion.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/backup/restore/restore.h"
#include "journal/backup_registry.h"
#include "journal/kinds/journal_kind.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/copies.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/image_files.h"
#include "tests/simulation/simulate/tool.h"
#include "tests/support/wiped_directory.h"
#include "tools/admin/close_command.h"
#include "tools/admin/commands.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// --- Members ---

// Adds a node, removes one, or both. An empty address stands for none.
Task<Result<void>> change_members(JournalConsole& console, JournalUrl url, std::string removed,
                                  std::string added, bool force) {
  const MemberChangeOptions options;
  MemberChange change(console.seams(), url, options, console);
  Task<Result<void>> changing = removed.empty() ? change.add(added)
                                : added.empty() ? change.remove(removed, force)
                                                : change.replace(removed, added);
  const Result<void> changed = co_await kj::mv(changing);
  // An earlier run was killed after its last step.
  const std::string done =
      removed.empty() ? added + " is a member already" : removed + " is no member;";
  co_return !changed && changed.error().text().starts_with(done) ? ok() : changed;
}

// What the command has reported must be true in the log.
void await_members(Stage& stage) {
  std::set<std::string> wanted;
  for (const Node* node : stage.site->members) wanted.insert(node->address());
  stage.heal();
  stage.await("the members are not those that the command has made", [&] {
    return std::ranges::all_of(stage.site->members, [&](const Node* node) {
      if (node->copy() == nullptr) return false;
      std::set<std::string> voters;
      for (const Member& member : node->configuration().members)
        voters.insert(member.role == MemberRole::kLearner ? "a learner" : member.address);
      return voters == wanted && node->has_committed(node->configuration().txid);
    });
  });
}

// The added node takes the place of the removed one, or else the last place.
void change_members(Stage& stage, Node* removed, Node* added) {
  const std::string name = removed == nullptr ? "add" : added == nullptr ? "remove" : "replace";
  const std::string going = removed == nullptr ? "" : removed->address();
  const std::string coming = added == nullptr ? "" : added->address();
  const JournalUrl url = stage.site->url();
  const bool force = added == nullptr && stage.random().percent(30);
  const Command command = [&](JournalConsole& c) {
    return change_members(c, url, going, coming, force);
  };
  const std::string line = fmt::format("journal {} {} {}", name, going, force ? "--force" : coming);
  insist(stage, line, command);
  std::vector<Node*>& members = stage.site->members;
  if (removed == nullptr) members.push_back(added);
  if (added == nullptr) std::erase(members, removed);
  std::ranges::replace(members, removed, added);
  stage.start_programs();
  await_members(stage);
}

bool add_a_member(Stage& stage) {
  if (stage.site->members.size() == 5) return false;
  change_members(stage, nullptr, &stage.new_node());
  return true;
}

// Programs that were started with the old list learn of the others within a second.
void retire_after_a_while(Stage& stage, Node& node) {
  stage.settle();
  stage.pass(1500ms + stage.busy_time());
  stage.retire(node);
}

bool remove_a_member(Stage& stage) {
  Node& node = *stage.one_of(stage.site->members);
  change_members(stage, &node, nullptr);
  retire_after_a_while(stage, node);
  return true;
}

// By one command, or by two. Between these two, a pair has a single node.
bool replace_a_member(Stage& stage) {
  Node& node = *stage.one_of(stage.site->members);
  const bool at_once = stage.random().percent(60);
  change_members(stage, &node, at_once ? &stage.new_node() : nullptr);
  retire_after_a_while(stage, node);
  if (!at_once) change_members(stage, nullptr, &stage.new_node());
  return true;
}

// The other nodes have all that was committed, so the disk takes no only copy with it.
bool replace_a_disk(Stage& stage) {
  if (!stage.site->has(kThreeNodes)) return false;
  stage.settle();
  Node& node = *stage.one_of(stage.site->members);
  stage.say(node.name() + " gets a new disk");
  node.kill();
  for (Host* host : stage.hosts())
    if (&host->disk_owner() == &node) host->lose_images();
  node.disk().settle();
  wipe_directory(node.disk(), Node::kDirectory);
  change_members(stage, &node, nullptr);
  change_members(stage, nullptr, &node);
  return true;
}

// --- Replicas ---

// One of `varve ha`.
void order(Stage& stage, const std::string& name,
           const std::function<Task<void>(Viewer&, JournalUrl)>& command) {
  insist(stage, "ha " + name, [&](JournalConsole& console) {
    return by_exit_status(console, command(console, stage.site->url()));
  });
}

bool transfer_the_reign(Stage& stage) {
  const std::string to = stage.one_of(stage.hosts())->name();
  order(stage, "transfer " + to,
        [&](Viewer& console, const JournalUrl& url) { return ha_transfer(console, url, to); });
  return true;
}

bool pause_the_elections(Stage& stage) {
  const std::chrono::seconds time(1 + stage.random().below(3));
  order(stage, "pause",
        [&](Viewer& console, const JournalUrl& url) { return ha_pause(console, url, time); });
  // Each replica counts from when it hears of the pause. So the operator ends it.
  stage.pass(stage.up_to(time));
  order(stage, "resume",
        [](Viewer& console, const JournalUrl& url) { return ha_pause(console, url, 0s); });
  return true;
}

bool change_the_lease(Stage& stage) {
  const auto least = std::chrono::ceil<std::chrono::milliseconds>(10 * stage.delay);
  const auto lease = std::max(least, stage.one_of<std::chrono::milliseconds>({300ms, 1s, 2s, 3s}));
  order(stage, fmt::format("set-lease {}ms", lease.count()),
        [&](Viewer& console, const JournalUrl& url) { return ha_set_lease(console, url, lease); });
  stage.lease = lease;
  return true;
}

bool finalize_an_upgrade(Stage& stage) {
  if (stage.site->has(kElections)) {
    const bool force = stage.programs.usual != Build::kFirst;  // a removed host has the old one
    order(stage, "finalize-upgrade", [force](Viewer& console, const JournalUrl& url) {
      return ha_finalize_upgrade(console, url, force);
    });
    return true;
  }
  Host* active = stage.leader();
  if (active == nullptr) return false;
  active->call(active->core().finalize_upgrade(false));
  stage.pass(stage.up_to(stage.busy_time()));
  stage.strike();
  return true;
}

Task<Result<void>> fence_journal(JournalConsole& console, JournalUrl url, TxId acknowledged,
                                 Judge& judge) {
  CO_ASSIGN_OR_RETURN(const Fenced fenced,
                      co_await kind_of(url).fence(console.seams(), url, "the operator", "op"));
  if (fenced.end.txid < acknowledged)
    judge.broken(fmt::format("fence says that the log ends at txid {}, below the acknowledged {}",
                             fenced.end.txid.value, acknowledged.value));
  co_return ok();
}

bool fence_the_writer(Stage& stage) {
  if (stage.history.reigns() == 0) return false;
  insist(stage, "journal fence", [&stage](JournalConsole& console) {
    return fence_journal(console, stage.site->url(), stage.history.visible(), stage.judge);
  });
  return true;
}

bool make_a_checkpoint(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr) return false;
  active->call(active->core().checkpoint());
  stage.pass(stage.up_to(stage.busy_time()));
  stage.strike();
  return true;
}

bool restart_a_replica(Stage& stage) {
  Host* active = stage.leader();
  Host& host =
      active != nullptr && stage.random().percent(70) ? *active : *stage.one_of(stage.hosts());
  if (!host.is_awake()) return false;
  stage.say(host.name() + " closes");
  host.close();
  if (stage.random().percent(50)) stage.strike();
  stage.until([&host] { return !host.runs() || host.is_closed(); }, 1s + stage.busy_time());
  host.kill();
  return true;
}

// --- Backups, restores and moves ---

// Otherwise a log that is not purged would rarely have an image.
void often_make_an_image(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr || !stage.random().percent(50)) return;
  active->call(active->core().checkpoint());
  stage.pass(300ms + 2 * stage.busy_time());
}

bool back_up(Stage& stage) {
  often_make_an_image(stage);
  back_up_once(stage);
  return true;
}

const Kind& draw_target(Stage& stage, const std::function<bool(const Kind&)>& fits) {
  if (stage.plan.target() != nullptr && fits(*stage.plan.target())) return *stage.plan.target();
  std::vector<const Kind*> fitting;
  for (const Kind& kind : kinds())
    if (fits(kind)) fitting.push_back(&kind);
  return *stage.one_of(fitting);
}

void give_up(Stage& stage, const Site& site) {
  for (Node* node : site.members) stage.retire(*node);
  for (const std::string& address : {site.store(), site.archive(), site.arbiter()})
    std::erase(stage.stores_in_use, address);
}

Task<Result<void>> move_once(JournalConsole& console, JournalUrl from, JournalUrl to,
                             std::string images) {
  TransferOptions options;
  options.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
  options.batch_bytes = 32U << 10;
  options.images = std::move(images);
  options.host = "op";
  CO_TRY(co_await move_journal(console.seams(), from, to, options, console));
  co_return ok();
}

Task<Result<void>> restore_once(JournalConsole& console, RestoreOptions options) {
  const Result<void> restored = co_await restore_journal(console, std::move(options));
  // An earlier run may have been killed after its end.
  if (!restored && restored.error().code() == ErrorCode::kExists &&
      !restored.error().text().starts_with("the restore is not finished"))
    co_return ok();
  co_return restored;
}

// The replicas start before the command that makes their journal. They wait for it, and one of them
// leads as soon as it is whole. A run of the command that comes later may find the journal in use.
void run_under_waiting_replicas(Stage& stage, const std::string& line, const Command& command) {
  stage.count("journals that replicas have waited for");
  const std::uint64_t reigns = stage.history.reigns();
  const auto has_begun = [&] { return stage.history.reigns() > reigns; };
  stage.heal();
  stage.journal_is_coming = true;
  stage.start_programs();
  for (Host* host : stage.hosts()) host->start();  // also one that pauses after a failed start
  stage.pass(10ms + stage.up_to(1s));
  for (const Host* host : stage.hosts())
    demand(host->is_starting(),
           fmt::format("{} does not wait for its journal: {}", host->name(), host->problem()));
  if (!run_disturbed(stage, line, command) && !has_begun()) {
    const Result<void> done = run_calmly(stage, line, command);
    if (!done && !has_begun())
      throw Violation{
          fmt::format("under waiting replicas, varve {} fails: {}", line, done.error().text())};
  }
  stage.settle();
  stage.journal_is_coming = false;
}

bool restore(Stage& stage) {
  std::vector<std::string> places;
  for (const auto& [address, promised] : stage.backups)
    if (address != stage.vault || promised > TxId()) places.push_back(address);
  if (places.empty()) often_make_an_image(stage);
  const std::string backup = places.empty() ? back_up_once(stage) : stage.one_of(places);
  restore_anywhere(stage, {backup, stage.backups.at(backup)});
  return true;
}

void check_that_nobody_leads_at_the_old_place(Stage& stage) {
  Host& late = stage.host(0);
  late.start();
  stage.await("a start neither fails nor succeeds", [&] { return late.is_down() || late.runs(); });
  if (late.runs()) late.lead();
  stage.await("a lead neither fails nor succeeds",
              [&] { return !late.runs() || !late.is_asked_to_lead(); });
  demand(!late.leads(), "a replica leads at the place that the journal has left");
  late.kill();
}

void move_under_waiting_replicas(Stage& stage, std::unique_ptr<Site> target) {
  stage.stop_programs();
  const std::string images = folder_of_newest_image(stage);
  const std::unique_ptr<Site> source = stage.move_to(std::move(target));
  run_under_waiting_replicas(
      stage, fmt::format("journal format --from {} {}", source->address(), stage.site->address()),
      [&](JournalConsole& console) {
        return move_once(console, source->url(), stage.site->url(), images);
      });
  give_up(stage, *source);
}

bool move(Stage& stage) {
  if (stage.history.reigns() == 0) return false;
  const std::string_view scheme = stage.site->kind().scheme;
  const std::function<bool(const Kind&)> fits = [scheme](const Kind& other) {
    return other.scheme != scheme || scheme == "store";
  };
  const Kind& kind = draw_target(stage, fits);
  often_make_an_image(stage);
  if (stage.random().percent(30)) stop_everything(stage);
  auto target = std::make_unique<Site>(stage, kind);
  target->brought_image = newest_image_of_journal(stage);
  if (stage.has("early-replicas") && stage.random().percent(60)) {
    move_under_waiting_replicas(stage, std::move(target));
    return true;
  }
  const Command command = [&](JournalConsole& console) {
    return move_once(console, stage.site->url(), target->url(), folder_of_newest_image(stage));
  };
  const auto line = [&] {
    return fmt::format("journal format --from {} {}", stage.site->address(), target->address());
  };
  // The move fences the programs that the operator has forgotten.
  if (stage.site->is_file() || stage.random().percent(60))
    stage.stop_programs();
  else if (stage.host(0).wanted)
    stage.count("moves beside running programs");
  run_disturbed(stage, line(), command);
  stage.stop_programs();
  // Also after a success: a second run must do no harm.
  Result<void> moved = run_calmly(stage, line(), command);
  if (!moved && moved.error().code() == ErrorCode::kExists) {
    // The source has purged what the half-made copy lacks, and the command asks for another place.
    stage.count("moves that need another place");
    give_up(stage, *target);
    target = std::make_unique<Site>(stage, kind);
    moved = run_calmly(stage, line(), command);
  }
  if (!moved) throw Violation{"without faults, a move fails: " + moved.error().text()};
  check_that_nobody_leads_at_the_old_place(stage);
  give_up(stage, *stage.move_to(std::move(target)));
  stage.start_programs();
  return true;
}

Task<Result<void>> close_once(JournalConsole& console, JournalUrl url, TxId& last) {
  TransferOptions options;
  options.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
  CO_ASSIGN_OR_RETURN(const JournalEnding ending,
                      co_await close_journal(console.seams(), url, options, console));
  if (ending.state == JournalEnding::State::kOpen)
    co_return fail(ErrorCode::kIo, "no node that has the closing record answers");
  last = ending.last;
  co_return ok();
}

// An earlier run may have removed all copies, or all but that of a node which has missed the close.
Task<Result<void>> remove_once(JournalConsole& console, CloseOptions removal, bool is_repeated) {
  Result<void> removed = co_await close_as_asked(console, removal);
  // The replicas' backup may never have reached its target, or a power loss may have taken its
  // entry. The operator has just made another backup, and takes the step that the refusal prints.
  if (!removed && removed.error().text().find("backup --forget") != std::string::npos) {
    CO_ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(removal.journal));
    CO_TRY(co_await forget_backup(console.seams(), url, std::string(kReplicasBackup)));
    removed = co_await close_as_asked(console, removal);
  }
  if (is_repeated && !removed && removed.error().code() == ErrorCode::kNotFound) co_return ok();
  co_return removed;
}

// The programs often run on. A backup of the closed journal then has all that was acknowledged.
bool close_and_restore(Stage& stage) {
  if (stage.history.reigns() == 0) return false;
  if (stage.site->is_file() || stage.random().percent(30)) stage.stop_programs();
  TxId last;
  insist(stage, "journal close",
         [&](JournalConsole& console) { return close_once(console, stage.site->url(), last); });
  stage.pass(stage.up_to(2 * stage.lease));
  demand(stage.history.visible() <= last,
         fmt::format("the journal was closed at txid {}, and has acknowledged txid {}", last.value,
                     stage.history.visible().value));
  stage.stop_programs();
  stage.heal();  // the close may have succeeded under a fault that would hold up the next start
  check_that_nobody_leads_at_the_old_place(stage);
  const std::string backup = back_up_once(stage);
  if (stage.random().percent(50)) {
    const CloseOptions removal{.journal = stage.site->address(), .remove = true, .yes = true};
    int runs = 0;
    insist(stage, "journal close --remove",
           [&](JournalConsole& console) { return remove_once(console, removal, runs++ > 0); });
  }
  restore_anywhere(stage, {backup, stage.backups.at(backup)});
  return true;
}

constexpr auto kActions = std::to_array<Event>({
    {"add", 4, kNodes, add_a_member, "remove"},
    {"remove", 4, kThreeNodes, remove_a_member},
    {"replace", 4, kNodes, replace_a_member},
    {"new-disk", 3, kThreeNodes, replace_a_disk},
    {"transfer", 5, kElections, transfer_the_reign},
    {"pause", 2, kElections, pause_the_elections},
    {"set-lease", 3, kNodes, change_the_lease},
    {"upgrade", 14, 0, upgrade_the_program},
    {"finalize-upgrade", 10, 0, finalize_an_upgrade},
    {"poison", 5, 0, get_past_poison},
    {"bug", 10, 0, meet_a_bug},
    {"builds-disagree", 8, 0, let_builds_disagree},
    {"fence", 3, kStandbys, fence_the_writer},
    {"checkpoint", 5, 0, make_a_checkpoint},
    {"restart", 4, 0, restart_a_replica},
    {"backup", 4, 0, back_up},
    {"copy-after-full-stop", 8, 0, copy_after_a_full_stop},
    {"restore", 4, 0, restore},
    {"move", 8, 0, move},
    {"close", 3, 0, close_and_restore},
});

}  // namespace

std::span<const Event> actions() {
  return kActions;
}

void restore_anywhere(Stage& stage, const Restorable& backup) {
  restore_backup(stage, backup, draw_target(stage, [](const Kind&) { return true; }), true);
}

void restore_backup(Stage& stage, const Restorable& backup, const Kind& kind, bool disturbed) {
  stage.stop_programs();
  // A backup that grows between two runs would make the second one another restore.
  stage.heal();
  stage.until([&stage] { return stage.is_calm_since(stage.now() - 100ms); }, 1min);
  give_up(stage, *stage.site);
  stage.site = std::make_unique<Site>(stage, kind);
  stage.image_folder = stage.new_name("images");
  stage.place_replicas();
  if (stage.backups.contains(backup.address))
    stage.site->brought_image = newest_image_at(stage, backup.address, backup.promised);
  RestoreOptions options{.backup = backup.address,
                         .place = stage.site->address(),
                         .to = backup.to,
                         .by = "the operator",
                         .epoch_above = backup.epoch_above};
  const Epoch used = stage.history.highest_epoch();
  // Right after an earlier restore, an election may have stepped ahead of the milliseconds.
  stage.until([&] { return stage.workstation().machine().clock().wall_us() / 1000 > used.value; },
              5s);
  if (stage.site->has(kFileServer)) options.images = stage.host(0).images();
  options.scratch = [&stage] {
    std::string scratch = "/op/" + stage.new_name("scratch");
    stage.workstation().disk().add_directory(scratch);
    return scratch;
  };
  const Command command = [&](JournalConsole& c) { return restore_once(c, options); };
  const std::string line = fmt::format("restore {} {}", backup.address, options.place);
  if (disturbed && stage.has("early-replicas")) {
    stage.history.may_lose_behind(backup.promised);
    stage.begin_new_history();
    return run_under_waiting_replicas(stage, line, command);
  }
  if (disturbed) {
    insist(stage, line, command);
  } else if (const Result<void> restored = run_calmly(stage, line, command); !restored) {
    throw Violation{"without faults, a restore fails: " + restored.error().text()};
  }
  stage.history.may_lose_behind(backup.promised);
  stage.begin_new_history();
  stage.heal();
  stage.start_programs();
  stage.settle();
  if (const Host* active = stage.leader())
    demand(active->reign() > used,
           fmt::format("the restored journal does not go on above epoch {}", used.value));
}

}  // namespace varve::sim
