#include "tests/simulation/simulate/losses.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string_view>

#include "fsimage/image_names.h"
#include "journal/open/used_journal.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/admin/commands.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// --- The accidents ---

// Each folder is as likely, however many objects it has.
std::string some_object(Stage& stage, const StoreNames& names) {
  std::map<std::string, StoreNames> folders;
  for (const std::string& name : names)
    folders[name.substr(0, name.find_first_of(".0123456789"))].push_back(name);
  return stage.one_of(
      std::next(folders.begin(), static_cast<long>(stage.random().below(folders.size())))->second);
}

// Only a running process can know that the newest commits are missing. So `spread` waits until
// those that must know have what will be lost.
void lose_data(Stage& stage, const std::string& address, const std::function<void()>& spread) {
  SimStore& store = stage.stores.at(address);
  const auto older = store.objects;
  for (auto left = 1 + stage.random().below(4); left > 0; --left) {
    stage.work();
    if (Host* active = stage.leader(); active != nullptr && stage.random().percent(30))
      active->call(active->core().checkpoint());
    stage.pass(stage.up_to(300ms + stage.busy_time()));
  }
  stage.await_write("before an accident");
  StoreNames names = store.names("");
  spread();
  std::erase_if(names, [&store](const std::string& name) { return !store.objects.contains(name); });
  stage.work();
  stage.pass(stage.up_to(stage.random().percent(50) ? 3ms : 1s));

  const std::uint64_t how = stage.random().below(names.empty() ? 2 : 4);
  const std::string object = how >= 2 ? some_object(stage, names) : "";
  const char* what = how == 0 ? "is emptied" : how == 1 ? "is put back" : "loses an object";
  stage.say(fmt::format("{} {} {}", address, what, object));
  stage.count(fmt::format("{} {}", address.substr(0, address.find_first_of("123456789")), what));
  if (how == 0) store.objects.clear();
  if (how == 1) store.objects = older;
  store.objects.erase(object);
  if (constexpr std::string_view kPart = "parts/images."; object.starts_with(kPart))
    stage.broken_images.emplace(address, TxId{std::stoull(object.substr(kPart.size()))});
  if (stage.random().percent(50)) ++store.reconnects;
}

// --- A journal and its archive ---

bool is_unfit(const Host* host) {
  return host->runs() && host->core().unfit();
}

// Each replica that knows of the loss saves its state. A standby that never had the lost commits
// waits (protocol R98). The manual makes a backup without a log of the newest state.
Restorable gather_the_saved_states(Stage& stage) {
  const auto path_at = [](const Host* host) {
    return host->images() + "/unlogged/" + image_name(host->core().applied());
  };
  const auto applied = [](const Host* host) { return host->core().applied(); };
  const std::vector<Host*>& hosts = stage.hosts();
  const Host* newest = nullptr;
  stage.await("a replica of a lost journal does not save its state", [&] {
    if (!std::ranges::all_of(hosts, &Host::runs)) return false;
    newest = std::ranges::max(hosts, {}, applied);
    return std::ranges::all_of(hosts, [&](const Host* host) {
      if (host->leads()) return false;
      return is_unfit(host) ? host->disk().exists(path_at(host)) : applied(host) < applied(newest);
    });
  });
  return backup_of_saved_state(stage, *newest, newest->core().applied());
}

// A replica whose disk has failed at its start may have no note of its journal.
void restart_without_a_journal(Stage& stage, const SimStore& store) {
  for (Host* host : stage.hosts())
    if (host->disk().exists(fmt::format("{}/{}", host->images(), kUsedJournalFile))) host->kill();
  stage.pass(stage.lease + 1s + 2 * stage.busy_time());
  demand(!store.objects.contains("VERSION"), "a replica makes a journal in the place of its own");
}

bool lose_data_under_replicas(Stage& stage, const std::string& address) {
  const SimStore& store = stage.stores.at(stage.site->store());
  lose_data(stage, address, [&stage] { stage.settle(); });
  const Host* old = stage.leader();
  demand(old != nullptr, "without faults, the leader has gone");
  stage.judge.excuse(Rule::kNoFalseAlarm);
  stage.judge.excuse(Rule::kFreshLatest);  // a standby cannot know of commits that are gone
  // What is gone may be needed only after the next segment, image or purge.
  const auto has_changed = std::make_shared<bool>(false);
  stage.store_watchers["layout"] = [has_changed, &store](SimStore& at, const SimStoreCall& call) {
    const bool writes = call.verb == SimStoreCall::kCreate || call.verb == SimStoreCall::kRemove;
    if (&at == &store && writes && (call.name.starts_with("seg") || call.name.starts_with("ima")))
      *has_changed = true;
  };
  const bool is_gone = !store.objects.contains("VERSION");
  Time lease = old->status().lease;
  if (stage.site->has(kArchive) && !is_gone)
    lease = std::max<Time>(lease, stage.stores.at(stage.site->archive()).traits.lease);
  const Time in_time = lease + 40 * store.latency;
  const bool has_stopped = stage.until([old] { return !old->holds(); }, in_time);
  stage.writes = false;
  stage.pass(3 * in_time + 4 * stage.busy_time());
  stage.store_watchers.clear();

  const bool is_lost = is_gone || std::ranges::any_of(stage.hosts(), is_unfit);
  demand(!is_lost || has_stopped || (*has_changed && !is_gone),
         "the leader of a lost journal stops too late");
  stage.count(is_lost ? "losses that stop a journal" : "losses that a journal can bear");
  // If the replicas go on, the store alone must have all.
  Restorable way_out{stage.site->address(), stage.history.visible()};
  if (is_lost) way_out = gather_the_saved_states(stage);
  if (is_gone) restart_without_a_journal(stage, store);
  stage.stop_programs();
  stage.pass(100ms);
  if (const auto vault = stage.backups.find(stage.vault);
      vault != stage.backups.end() && vault->second > TxId() && stage.random().percent(30))
    way_out = {vault->first, vault->second};
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  stage.judge.end_excuse(Rule::kFreshLatest);
  stage.writes = true;
  restore_anywhere(stage, way_out);
  return true;
}

}  // namespace

Restorable backup_of_saved_state(Stage& stage, const Host& host, TxId txid) {
  const std::string rescue = "/op/" + stage.new_name("rescue");
  SimDisk& disk = stage.workstation().disk();
  disk.add_directory(rescue + "/journal");
  disk.add_directory(rescue + "/images");
  disk.write_all(rescue + "/images/" + image_name(txid),
                 host.disk().read_all(host.images() + "/unlogged/" + image_name(txid)));
  return {rescue, stage.history.visible(), txid};
}

bool lose_data_of_the_journal(Stage& stage) {
  return lose_data_under_replicas(stage, stage.site->store());
}

bool lose_data_of_the_archive(Stage& stage) {
  return lose_data_under_replicas(stage, stage.site->archive());
}

bool keep_only_the_archive(Stage& stage) {
  const TxId promised = stage.history.visible();
  stage.await_write("before the last checkpoint");
  const Result<void> saved = run_calmly(stage, "ha checkpoint", [&stage](JournalConsole& console) {
    return by_exit_status(console, ha_checkpoint(console, stage.site->url()));
  });
  if (!saved) throw Violation{"without faults, varve ha checkpoint fails"};
  stage.stop_programs();
  stage.pass(100ms);
  stage.stores.at(stage.site->store()).objects.clear();
  restore_anywhere(stage, {stage.site->archive(), promised});
  return true;
}

// The round that is under way knows nothing of the accident. The status after the next one counts.
bool lose_data_of_the_backup(Stage& stage) {
  if (!stage.has("running-backup")) return false;
  stage.await_write("before a loss in the backup");  // so that a round without faults reports
  the_running_backup_catches_up(stage);
  const auto& objects = stage.stores.at(stage.vault).objects;
  const StoreBytes version = objects.at("VERSION");
  lose_data(stage, stage.vault, [&stage] {
    if (stage.random().percent(70)) the_running_backup_catches_up(stage);
  });
  const Time lost_at = stage.now();
  const Host* active = stage.leader();
  demand(active != nullptr, "without faults, the leader has gone");
  const std::uint64_t failed = active->status().backup.failed;
  stage.await("no round of the backup ends", [&] {
    const Status::Backup status = active->status().backup;
    // The clock of the replica may drift.
    return status.failed > failed + 1 || (status.age + 1ms) * 102 / 100 < stage.now() - lost_at;
  });
  demand(!objects.contains("VERSION") || objects.at("VERSION") == version,
         "a backup that the journal knows begins anew without an order");
  const TxId promised = stage.backups[stage.vault] = active->status().backup.txid;
  if (promised > TxId() && stage.random().percent(50))
    restore_anywhere(stage, {stage.vault, promised});
  else
    the_running_backup_catches_up(stage);
  return true;
}

}  // namespace varve::sim
