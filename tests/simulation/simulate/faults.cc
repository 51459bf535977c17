// The faults. They come in any number and order, and none of them destroys what Varve promises to
// keep. Each one tells the stage how it is undone.
#include "tests/simulation/simulate/faults.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <iterator>
#include <utility>

#include "base/result.h"
#include "journal/quorum/election/arbiter.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/health.h"
#include "tests/simulation/simulate/image_trials.h"

namespace varve::sim {

using namespace std::chrono_literals;

void kill(Stage& stage, Process& process) {
  stage.say("kill " + process.name());
  process.kill();
  stage.keep_down(process);
}

void cut_power(Stage& stage, Process& process) {
  stage.say(process.name() + " loses its power");
  process.lose_power();
  for (Process* other : stage.processes())
    if (&other->disk() == &process.disk()) stage.keep_down(*other);
}

void stop_everything(Stage& stage) {
  stage.say("a full stop");
  stage.stop_programs();
  for (Node* node : stage.nodes()) stage.random().percent(30) ? node->lose_power() : node->kill();
}

void put_to_sleep(Stage& stage, Process& process) {
  if (process.is_down()) return;
  stage.say(process.name() + " sleeps");
  process.machine().suspend();
  stage.until_healed([&process] { process.machine().resume(); });
}

void hang_disk(Stage& stage, Process& process, Time sync) {
  stage.say(fmt::format("a sync of {} takes {} ms", process.name(), sync / 1ms));
  Process& owner = process.disk_owner();
  SimDisk& disk = owner.disk();
  disk.set_latency({.sync = sync});
  stage.until_healed([&] { disk.set_latency(stage.good_disk(owner)); }, sync);
}

void fill_disk(Stage& stage, Process& process) {
  leave_free(stage, process, stage.random().below(20'000));
}

void leave_free(Stage& stage, Process& process, std::uint64_t bytes) {
  constexpr std::uint64_t kHuge = std::uint64_t{1} << 40;
  stage.say(fmt::format("the disk of {} has {} bytes free", process.name(), bytes));
  SimDisk& disk = process.disk();
  disk.set_capacity(kHuge);
  disk.set_capacity(kHuge - disk.free_bytes() + bytes);
  stage.full_until = Time::max();
  stage.until_healed([&stage, &disk] {
    disk.set_capacity(std::nullopt);
    stage.full_until = stage.now();
  });
}

void break_link(Stage& stage, std::string from, std::string to) {
  SimNetwork& network = stage.world.network();
  if (stage.random().percent(50)) from.swap(to);
  const std::uint64_t how = stage.random().below(4);
  stage.say(
      fmt::format("the link from {} to {} {}", from, to,
                  std::array{"is cut", "loses all", "loses above 1400", "loses above 4000"}[how]));
  if (how == 0) network.cut(from, to);
  if (how == 1) network.block(from, to);
  if (how >= 2) network.lose_large(from, to, how == 2 ? 1400 : 4000);
  stage.until_healed([] {});
}

void take_away(Stage& stage, const std::string& store) {
  stage.say(store + " is away");
  stage.stores.at(store).faults.away = true;
  stage.until_healed([&stage, store] { stage.stores.at(store).faults.away = false; });
}

void silence_a_store(Stage& stage, const std::string& address) {
  SimStore& store = stage.stores.at(address);
  if (stage.random().percent(50)) {
    stage.say("the connections to " + address + " are dead");
    store.kill_connections();
  } else {
    const Host* victim = stage.leader() != nullptr && stage.random().percent(60)
                             ? stage.leader()
                             : stage.one_of(stage.hosts());
    stage.say(fmt::format("the server of {} that {} uses is silent", address, victim->name()));
    store.faults.silent_server = store.server_of(victim->machine().clock());
  }
  // A replica notices a dead connection to the arbiter only at its next poll (R64).
  const Time unused = address == stage.site->arbiter() ? Time(kBallotLook) : Time(0);
  stage.until_healed([&store] { store.faults.silent_server.reset(); }, unused + store.timeout());
}

// A resolver waits 5 s for each server that is silent.
void break_name_server(Stage& stage) {
  auto& server = stage.name_server;
  server.answers = stage.random().percent(50);
  server.delay = stage.one_of<Time>({server.answers ? 2500ms : 0ms, 5s, 20s});
  stage.say(fmt::format("look-ups {} after {} ms", server.answers ? "succeed" : "fail",
                        server.delay / 1ms));
  stage.until_healed([&server] {
    server.answers = true;
    server.delay = 0s;
    server.mended.raise();
  });
}

namespace {

// --- Victims ---

Host& some_host(Stage& stage) {
  Host* active = stage.leader();
  return active != nullptr && stage.random().percent(60) ? *active : *stage.one_of(stage.hosts());
}

Process& some_sender(Stage& stage) {
  if (stage.random().percent(70)) return some_host(stage);
  return *stage.one_of(stage.senders());
}

Node& some_node(Stage& stage) {
  return *stage.one_of(stage.nodes());
}

// Mostly one that keeps the log.
Process& some_disk(Stage& stage) {
  if (stage.random().percent(10)) return stage.workstation();
  if (stage.random().percent(30)) return some_host(stage);
  if (!stage.nodes().empty()) return some_node(stage);
  if (stage.site->has(kFileServer)) return stage.file_server();
  return some_host(stage);
}

// Empty: there is none.
std::string some_store(Stage& stage) {
  return stage.stores_in_use.empty() ? "" : stage.one_of(stage.stores_in_use);
}

// The machines that talk over the network. Stores and the file server have faults of their own.
std::vector<std::string> talkers(Stage& stage) {
  std::vector<std::string> names;
  for (const Node* node : stage.nodes()) names.push_back(node->name());
  if (names.empty() && !stage.has("forward") && !stage.has("clients")) return names;
  for (const Sender* sender : stage.senders()) names.push_back(sender->name());
  if (!stage.workstation().is_down()) names.push_back(stage.workstation().name());
  return names;
}

bool to_a_link(Stage& stage, const std::function<void(std::string, std::string)>& fault) {
  std::vector<std::string> names = talkers(stage);
  if (names.empty()) return false;
  for (auto left = 1 + stage.random().below(3); left > 0; --left) {
    const std::string one =
        stage.random().percent(50) ? some_host(stage).name() : stage.one_of(names);
    const std::string other = stage.one_of(names);
    if (one == other) continue;
    stage.say(fmt::format("between {} and {}", one, other));
    stage.random().percent(50) ? fault(one, other) : fault(other, one);
  }
  return true;
}

// --- Processes and machines ---

bool kill_a_program(Stage& stage) {
  Process& victim = some_sender(stage);
  if (victim.is_down()) return false;
  kill(stage, victim);
  return true;
}

bool cut_power_of_a_program(Stage& stage) {
  cut_power(stage, some_sender(stage));
  return true;
}

bool cut_power_everywhere(Stage& stage) {
  for (Process* process : stage.processes())
    if (!process->is_down()) process->lose_power();
  return true;
}

bool put_a_program_to_sleep(Stage& stage) {
  Process& victim = some_sender(stage);
  put_to_sleep(stage, victim);
  return !victim.is_down();
}

// Some hypervisors do that. Then Varve promises nothing about the hold of this machine's reign.
bool stop_a_clock(Stage& stage) {
  Host& victim = some_host(stage);
  if (!victim.is_awake()) return false;
  put_to_sleep(stage, victim);
  victim.machine().clock().set_rate_ppm(-999'999);
  stage.judge.excuse(Rule::kOneHold);
  stage.until_healed([&victim] { victim.machine().clock().set_rate_ppm(0); });
  return true;
}

bool kill_a_node(Stage& stage) {
  kill(stage, some_node(stage));
  return true;
}

bool cut_power_of_a_node(Stage& stage) {
  cut_power(stage, some_node(stage));
  return true;
}

bool put_a_node_to_sleep(Stage& stage) {
  put_to_sleep(stage, some_node(stage));
  return true;
}

bool lose_a_host(Stage& stage) {
  const std::size_t index = stage.random().below(stage.site->members.size());
  const auto fault = stage.one_of<void (*)(Stage&, Process&)>({kill, cut_power, put_to_sleep});
  fault(stage, stage.host(index));
  fault(stage, *stage.site->members[index]);
  return true;
}

bool lose_own_images(Stage& stage) {
  Host& victim = some_host(stage);
  kill(stage, victim);
  victim.lose_images();
  return true;
}

bool lead_by_force(Stage& stage) {
  Host& other = *stage.one_of(stage.hosts());
  if (!other.is_awake() || other.leads()) return false;
  other.lead();
  return true;
}

bool step_down_slowly(Stage& stage) {
  Host* active = stage.leader();
  if (active == nullptr) return false;
  active->let_standby_block(true);
  active->call(active->core().step_down());
  stage.until_healed([active] { active->let_standby_block(false); });
  return true;
}

bool jump_wall_clock(Stage& stage) {
  some_disk(stage).machine().clock().jump_wall(
      std::chrono::duration_cast<std::chrono::microseconds>(stage.up_to(48h) - 24h));
  return true;
}

bool delay_timers(Stage& stage) {
  SimMachineClock& clock = some_disk(stage).machine().clock();
  clock.set_timers_late(stage.up_to(500ms));
  stage.until_healed([&clock] { clock.set_timers_late(0s); }, 500ms);
  return true;
}

// --- Disks ---

// The fault happens at the next operation of some disk that `fits`. So it is never in vain.
bool set_trap(Stage& stage, std::string_view name, std::function<bool(const SimOperation&)> fits,
              std::function<void(SimDisk&, std::uint64_t number)> spring, Time lingers = 0s) {
  Process& victim = some_disk(stage).disk_owner();
  victim.trap = [&stage, &victim, name, fits = std::move(fits), spring = std::move(spring)](
                    std::uint64_t number, const SimOperation& operation) {
    if (!fits(operation)) return false;
    stage.say(fmt::format("{} meets {} at {}", victim.name(), name, operation.describe()));
    spring(victim.machine().disk(), number);
    stage.struck(name);
    return true;
  };
  stage.until_healed(
      [&victim] {
        victim.trap = nullptr;
        victim.machine().disk().clear_faults();
        victim.machine().disk().crash_before(UINT64_MAX);
      },
      lingers);
  return false;
}

// Promises, records, rolls, images and purges all begin with one of these.
bool is_rare(const SimOperation& operation) {
  return operation.op == SimOp::kRename || operation.op == SimOp::kRemove ||
         operation.op == SimOp::kCreate ||
         (operation.op == SimOp::kWrite && operation.path.find("edits_") == std::string::npos);
}

bool cut_power_at_a_rare_step(Stage& stage) {
  return set_trap(stage, "power-loss-at-a-rare-step", is_rare,
                  [later = stage.random().below(8)](SimDisk& disk, std::uint64_t number) {
                    disk.crash_before(number + 1 + later);
                  });
}

bool fail_an_operation(Stage& stage) {
  const auto op = stage.one_of<SimOp>({SimOp::kWrite, SimOp::kWrite, SimOp::kSync, SimOp::kSync,
                                       SimOp::kRead, SimOp::kOpen, SimOp::kList, SimOp::kCreate,
                                       SimOp::kRename, SimOp::kRemove, SimOp::kSyncDirectory});
  const std::uint64_t bytes_done = op == SimOp::kWrite ? 512 * stage.random().below(3) : 0;
  return set_trap(
      stage, "disk-error", [op](const SimOperation& operation) { return operation.op == op; },
      [&stage, op, bytes_done](SimDisk& disk, std::uint64_t number) {
        disk.inject({.number = number, .error = EIO, .bytes_done = bytes_done});
        // A file that cannot be read counts as damaged.
        if (op == SimOp::kRead || op == SimOp::kOpen) stage.judge.excuse(Rule::kNoFalseAlarm);
      });
}

bool fill_a_disk(Stage& stage) {
  Process& victim = some_disk(stage);
  // Without elections the log is purged although its image does not fit into the shared directory.
  if (stage.site->has(kFileServer) && !stage.site->has(kElections) &&
      &victim == &stage.file_server())
    stage.judge.excuse(Rule::kImageAtStart);
  fill_disk(stage, victim);
  return true;
}

bool make_a_disk_read_only(Stage& stage) {
  Process& victim = some_disk(stage);
  stage.say(fmt::format("the disk of {} is read-only", victim.name()));
  victim.disk().set_read_only(true);
  stage.until_healed([&disk = victim.disk()] { disk.set_read_only(false); });
  return true;
}

bool hang_a_disk(Stage& stage) {
  hang_disk(stage, some_disk(stage), stage.up_to(3s));
  return true;
}

// --- The file server ---

bool cut_power_of_the_file_server(Stage& stage) {
  cut_power(stage, stage.file_server());
  return true;
}

bool stall_a_mount(Stage& stage) {
  Host& victim = some_host(stage);
  if (victim.is_down()) return false;
  const Time time = stage.up_to(2 * stage.lease + 1s);
  stage.say(fmt::format("the mount of {} stalls for {} ms", victim.name(), time / 1ms));
  victim.way_to_file_server().stop_until(victim.machine().clock().now() + time);
  stage.until_healed([] {}, time);
  return true;
}

// A few operations take seconds, so later ones overtake them.
bool delay_file_operations(Stage& stage) {
  Host& victim = some_host(stage);
  if (victim.is_down()) return false;
  stage.say(fmt::format("some operations of {} reach the file server late", victim.name()));
  victim.delay_some_file_operations(2s);
  stage.until_healed([&victim] { victim.delay_some_file_operations(0s); }, 4s);
  return true;
}

// --- The network ---

bool break_links(Stage& stage) {
  return to_a_link(stage, [&](const auto& from, const auto& to) { break_link(stage, from, to); });
}

bool hold_back_old_connections(Stage& stage) {
  return to_a_link(stage, [&](const auto& a, const auto& b) { stage.world.network().stall(a, b); });
}

bool flap_links(Stage& stage) {
  return to_a_link(stage, [&](const auto& one, const auto& other) {
    stage.world.network().flap(one, other, {stage.up_to(400ms), stage.up_to(800ms), 4});
  });
}

bool reset_connections(Stage& stage) {
  const std::string victim = some_host(stage).name();
  const std::vector<std::string> names = talkers(stage);
  for (const std::string& other : names) {
    if (other == victim) continue;
    stage.world.network().cut(victim, other);
    stage.world.network().heal(victim, other);
  }
  return !names.empty();
}

// Often one machine alone. Others may still hear a replica that has lost only its nodes.
bool partition(Stage& stage) {
  std::set<std::string> few{some_host(stage).name()};
  std::set<std::string> others;
  const unsigned joining = stage.random().percent(50) ? 0 : 35;
  const bool only_nodes = !stage.nodes().empty() && stage.random().percent(30);
  for (const std::string& name : talkers(stage)) {
    if (few.contains(name) || (only_nodes && !name.starts_with('n'))) continue;
    (stage.random().percent(joining) ? few : others).insert(name);
  }
  if (others.empty()) return false;
  stage.say(fmt::format("{} are cut off from {}", fmt::join(few, " "), fmt::join(others, " ")));
  stage.world.network().partition({few, others});
  return true;
}

bool lose_the_name_server(Stage& stage) {
  break_name_server(stage);
  return true;
}

bool is_listed_with_its_disk(const Node& node) {
  return node.copy() != nullptr &&
         std::ranges::any_of(node.configuration().members, [&node](const Member& member) {
           return member.address == node.address() && member.disk == node.disk_id();
         });
}

// Two nodes restart with each other's IP addresses, and the name server still has the old ones.
bool swap_addresses(Stage& stage) {
  Node& one = *stage.one_of(stage.site->members);
  Node& other = *stage.one_of(stage.site->members);
  const auto& astray = stage.name_server.astray;
  if (&one == &other || astray.contains(one.name()) || astray.contains(other.name())) return false;
  // A command that makes the journal would note the wrong disk for each name, and so for good.
  if (!is_listed_with_its_disk(one) || !is_listed_with_its_disk(other)) return false;
  stage.say(fmt::format("the names of {} and {} lead to each other", one.name(), other.name()));
  stage.lead_astray(one.name(), other.name());
  stage.lead_astray(other.name(), one.name());
  one.kill();
  other.kill();
  return true;
}

// --- Stores ---

bool take_a_store_away(Stage& stage) {
  const std::string store = some_store(stage);
  if (!store.empty()) take_away(stage, store);
  return !store.empty();
}

bool silence_some_store(Stage& stage) {
  const std::string store = some_store(stage);
  if (!store.empty()) silence_a_store(stage, store);
  return !store.empty();
}

bool let_a_store_refuse(Stage& stage) {
  const std::string store = some_store(stage);
  if (store.empty()) return false;
  SimStoreFaults& faults = stage.stores.at(store).faults;
  if (stage.random().percent(25)) {
    stage.say(store + " announces that it loses objects");
    stage.count("stores that announced a loss");
    faults.announced = {"objects expire"};
    stage.until_healed([&faults] { faults.announced.clear(); });
    return true;
  }
  const bool is_full = stage.random().percent(50);
  stage.say(store + (is_full ? " is full" : " denies all"));
  bool& refuses = is_full ? faults.full : faults.denied;
  refuses = true;
  if (is_full) stage.full_until = Time::max();
  stage.until_healed([&stage, &refuses, is_full] {
    refuses = false;
    if (is_full) stage.full_until = stage.now();
  });
  return true;
}

// Each time some ways to be weak are missing, and others are frequent.
bool weaken_the_stores(Stage& stage) {
  for (const std::string& address : stage.stores_in_use) {
    SimStoreFaults& faults = stage.stores.at(address).faults;
    SimStoreFaults f = SimStoreFaults::all();
    f.delay_max = 3s;
    for (unsigned* rate : {&f.lost_request, &f.lost_answer, &f.late_request, &f.twice, &f.slow,
                           &f.vanishes, &f.stale_read, &f.torn_note, &f.wrong_watch})
      *rate *= stage.one_of<unsigned>({0, 1, 3, 10});
    if (address.find("arbiter") != std::string::npos && !stage.has("doubled-verdicts")) f.twice = 0;
    faults = f;
    stage.until_healed([&faults] { faults = {}; }, f.delay_max);
  }
  return !stage.stores_in_use.empty();
}

bool cut_a_host_off_the_stores(Stage& stage) {
  const Host& victim = some_host(stage);
  stage.say(victim.name() + " reaches no store");
  stage.store_filters[victim.name()] = [&victim](const SimStoreCall& call) -> Result<void> {
    if (call.sender != &victim.machine().clock()) return ok();
    return fail(ErrorCode::kIo, "no route to the store");
  };
  stage.until_healed([&stage] { stage.store_filters.clear(); });
  return !stage.stores_in_use.empty();
}

// The watcher sees each request to a store until it returns true.
bool set_store_trap(Stage& stage, std::string_view name,
                    const std::function<bool(SimStore&, const SimStoreCall&)>& spring) {
  stage.store_watchers[std::string(name)] = [&stage, name, spring, sprung = false](
                                                SimStore& store, const SimStoreCall& call) mutable {
    if (sprung || !spring(store, call)) return;
    sprung = true;
    stage.say(fmt::format("{} at {}", name, call.name));
    stage.struck(name);
  };
  stage.until_healed([&stage] { stage.store_watchers.clear(); });
  return false;
}

// What the store has answered gets old during the sleep.
bool sleep_before_an_answer(Stage& stage) {
  const auto verb = stage.random().percent(50) ? SimStoreCall::kList : SimStoreCall::kCreate;
  return set_store_trap(stage, "sleep-before-an-answer", [&, verb](SimStore&, const auto& call) {
    if (call.verb != verb || call.name.starts_with("replicas")) return false;
    for (Host* host : stage.hosts()) {
      if (call.sender != &host->machine().clock() || host->is_down()) continue;
      put_to_sleep(stage, *host);
      return true;
    }
    return false;
  });
}

// Only the parts of segments and images are read back.
bool store_a_part_wrongly(Stage& stage) {
  std::set<std::string> older;
  for (const std::string& address : stage.stores_in_use)
    for (std::string& name : stage.stores.at(address).names("parts/"))
      older.insert(std::move(name));
  return set_store_trap(
      stage, "part-stored-wrongly", [&stage, older](SimStore& store, const auto& call) {
        if (call.verb != SimStoreCall::kCreate || !call.name.starts_with("parts/") ||
            call.name.starts_with("parts/tail") || older.contains(call.name) ||
            !store.objects.contains(call.name))
          return false;
        store.objects.at(call.name).back() ^= std::byte{1};
        stage.judge.excuse(Rule::kNoFalseAlarm);
        return true;
      });
}

bool wipe_the_arbiter(Stage& stage) {
  auto& objects = stage.stores.at(stage.site->arbiter()).objects;
  // Amid a test of conditional writes, two creates would win, and the store would be unsafe (S27).
  const auto is_probe = [](const auto& object) { return object.first.starts_with("probe/"); };
  if (objects.empty() || std::ranges::any_of(objects, is_probe)) return false;
  if (stage.random().percent(50))
    objects.clear();
  else
    objects.erase(
        std::next(objects.begin(), static_cast<long>(stage.random().below(objects.size()))));
  return true;
}

constexpr auto kFaults = std::to_array<Event>({
    {"kill", 10, 0, kill_a_program},
    {"power-loss", 6, 0, cut_power_of_a_program},
    {"power-loss-everywhere", 2, 0, cut_power_everywhere},
    {"power-loss-at-a-rare-step", 8, 0, cut_power_at_a_rare_step},
    {"sleep", 6, 0, put_a_program_to_sleep},
    {"clock-stands-still", 2, 0, stop_a_clock},
    {"images-lost", 4, kElections, lose_own_images},
    {"spare-image-lost", 6, 0, lose_a_spare_image, "checkpoint"},
    {"wrong-address", 8, 0, start_at_a_wrong_address, "restart"},
    {"lead-by-force", 6, kStandbys, lead_by_force},
    {"slow-standby", 3, 0, step_down_slowly},
    {"wall-clock-jumps", 2, 0, jump_wall_clock},
    {"late-timers", 2, 0, delay_timers},
    {"old-program", 8, 0, start_an_old_program, "upgrade"},
    {"out-of-memory", 6, 0, run_out_of_memory},
    {"node-killed", 6, kNodes, kill_a_node},
    {"node-without-power", 6, kNodes, cut_power_of_a_node},
    {"node-sleeps", 3, kNodes, put_a_node_to_sleep},
    {"host-lost", 6, kNodes, lose_a_host},
    {"disk-error", 8, 0, fail_an_operation},
    {"disk-full", 4, 0, fill_a_disk},
    {"disk-read-only", 3, 0, make_a_disk_read_only},
    {"disk-hangs", 3, 0, hang_a_disk},
    {"file-server-without-power", 6, kFileServer, cut_power_of_the_file_server},
    {"mount-stalls", 10, kFileServer, stall_a_mount},
    {"late-file-operations", 8, kFileServer, delay_file_operations},
    {"broken-links", 8, kStandbys, break_links, "clients"},
    {"late-packets", 4, kStandbys, hold_back_old_connections, "clients"},
    {"flapping-links", 3, kStandbys, flap_links, "clients"},
    {"reset-connections", 3, kStandbys, reset_connections, "clients"},
    {"partition", 6, kStandbys, partition, "clients"},
    {"name-server-down", 3, kNodes, lose_the_name_server},
    {"name-leads-astray", 6, kNodes, lead_a_name_to_another_cluster, "clients"},
    {"addresses-swapped", 4, kNodes, swap_addresses},
    {"store-away", 6, 0, take_a_store_away, "running-backup"},
    {"store-is-silent", 6, 0, silence_some_store, "running-backup"},
    {"store-refuses", 4, 0, let_a_store_refuse, "running-backup"},
    {"weak-stores", 14, 0, weaken_the_stores, "running-backup"},
    {"no-route-to-stores", 4, 0, cut_a_host_off_the_stores, "running-backup"},
    {"sleep-before-an-answer", 6, 0, sleep_before_an_answer, "running-backup"},
    {"part-stored-wrongly", 4, 0, store_a_part_wrongly, "running-backup"},
    {"arbiter-wiped", 6, kArbiter, wipe_the_arbiter},
    {"writer-refused", 3, kNodes, refuse_a_writer},
    {"clients-shut-out", 2, kStandbys, shut_out_clients, "clients"},
    {"certificate-expires", 3, kElections, end_a_certificate, "clients"},
});

}  // namespace

std::span<const Event> faults() {
  return kFaults;
}

}  // namespace varve::sim
