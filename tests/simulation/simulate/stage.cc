#include "tests/simulation/simulate/stage.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/uuid.h"
#include "journal/quorum/rules/pair_rule.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/tool.h"
#include "tests/simulation/trace_line.h"
#include "tests/support/nfs_mounts.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

constexpr Time kTick = 10ms;
constexpr Time kPauseOfWrites = 100ms;
constexpr Time kAwaitedMax = 3min;
constexpr Time kOrphansLate = 1s;
constexpr Time kWrongAddressLingers = 5s;  // until the next look-up
constexpr unsigned kHostsMax = 5;
constexpr unsigned kClients = 2;
constexpr unsigned kAimAttempts = 8;

}  // namespace

Stage::Stage(SeedOptions options, Plan its_plan, Counts& counts)
    : plan(std::move(its_plan)),
      world(options.seed),
      options_(std::move(options)),
      counts_(counts) {
  for (const Feature& feature : features())
    if (plan.is_on(feature.name)) features_.emplace(feature.name, feature.needs);
  draw_times();
  file_server_ = std::make_unique<Server>(*this, "nfs");
  if (plan.is_on("nfs")) file_server_->disk().set_mount(fit_nfs_mount());  // with stale handles
  workstation_ = std::make_unique<Server>(*this, "op");
  first_hosts_.emplace_back();
  while (hosts_.size() < kHostsMax) {
    std::vector<Host*> first = first_hosts_.back();
    first.push_back(hosts_.emplace_back(std::make_unique<Host>(*this, new_name("rm"))).get());
    first_hosts_.push_back(std::move(first));
  }
  while (clients_.size() < kClients)
    clients_.push_back(std::make_unique<Client>(*this, new_name("client")));
}

Stage::~Stage() noexcept {
  say("--- the end ---");
  for (Process* process : processes_) process->kill();
  orphans_.clear();
  for (const auto& [one, other] : pairs_) count(pair_key(one, other));
  count("transactions applied", history.end().transactions);
  count("reigns", history.reigns());
  count("simulated seconds", now() / 1s);
}

void Stage::draw_times() {
  delay = plan.is_on("far") ? one_of<Time>({10ms, 50ms, 100ms}) : one_of<Time>({200us, 1ms});
  sync = one_of<Time>({50us, 1ms});
  if (plan.is_on("slow-syncs")) sync = one_of<Time>({10ms, 30ms, 400ms});
  lease = plan.is_on("short-lease") ? 300ms : one_of<std::chrono::milliseconds>({1s, 2s});
  lease = std::max(lease, std::chrono::ceil<std::chrono::milliseconds>(10 * delay));
  if (plan.is_on("aged")) age = std::uint64_t{1} << (31 + random().below(2));
  say(plan.text());
  say(fmt::format("lease {} ms, delay {} us, sync {} us", lease.count(), delay / 1us, sync / 1us));
}

void Stage::say(const std::string& line) {
  if (!traces()) return;
  for (; log_lines_said_ < world.log_lines().size(); ++log_lines_said_)
    options_.trace("      log: " + world.log_lines()[log_lines_said_]);
  options_.trace(trace_line(world.clock(), line));
}

// --- A seed ---

void Stage::live() {
  begin();
  // A new replica has the fewest files that name its journal.
  for (const Event& fault : faults())
    if (fault.happen == start_at_a_wrong_address && allows(fault)) strike(fault);
  pursue(plan.aim());
  if (allows(plan.first_trial())) try_out(&plan.first_trial());
  for (unsigned i = 0; i < options_.steps; ++i) step();
  say("--- no more faults ---");
  audit(*this);
}

void Stage::begin() {
  file_server_->wanted = true;
  image_folder = new_name("images");
  begin_new_history();
  site = std::make_unique<Site>(*this, age > 0 ? *find_kind("file") : plan.journal());
  set_links();
  if (age > 0) return begin_with_an_old_journal(*this);
  if (site->has(kNodes)) format_site(*this);
  start_programs();
  if (!random().percent(80)) return;
  heal();
  await_write("at first");
}

void Stage::step() {
  work();
  // Faults meet transactions that are under way.
  pass(up_to(random().percent(50) ? 3ms : 60ms));
  const std::uint64_t what = random().below(100);
  if (what < 60)
    strike();
  else if (what < 70)
    act(draw(actions()));
  else if (what < 74)
    try_out(draw(trials()));
  pass(up_to(random().percent(15) ? lease + 1s : 200ms));
  for (Process* process : processes_)
    if (process->kept_down && random().percent(30)) process->kept_down = false;
  if (random().percent(25)) heal();
  check_each_step(*this);
}

// The fault comes first. If that keeps the action from happening, it comes in the action's course.
void Stage::pursue(const Aim& aim) {
  const auto is_open = [&] { return allows(*aim.action) && allows(*aim.fault); };
  const auto has_met = [&] { return pairs_.contains({aim.action->name, aim.fault->name}); };
  if (!is_open()) return;
  for (unsigned attempt = 0; attempt < kAimAttempts && is_open() && !has_met(); ++attempt) {
    if (attempt > 0) help(*aim.action);
    help(*aim.fault);
    settle();
    if (!bring_about(*aim.fault) || act(aim.action)) continue;
    settle();
    next_fault_ = aim.fault;
    act(aim.action);
    next_fault_ = nullptr;
  }
  if (!has_met()) count(fmt::format("aim missed: {} + {}", aim.action->name, aim.fault->name));
}

void Stage::help(const Event& event) {
  for (const Event& action : actions())
    if (action.name == event.helper && allows(action)) act(&action);
}

// Some faults wait for their moment. A checkpoint gives work to all disks and stores.
bool Stage::bring_about(const Event& fault) {
  const auto is_in_force = [&] { return in_force_.contains(fault.name); };
  for (unsigned attempt = 0; attempt < 2 * kAimAttempts && !is_in_force(); ++attempt) {
    work();
    pass(up_to(60ms));
    if (strike(fault) || until(is_in_force, 100ms)) break;
    if (Host* active = leader()) active->call(active->core().checkpoint());
    until(is_in_force, 200ms + busy_time() / 4);
  }
  return is_in_force();
}

bool Stage::allows(const Event& event) const {
  if (!plan.is_on(event.name) || !site->has(event.needs)) return false;
  return !exclude_each_other(action_, event.name) &&
         std::ranges::none_of(features_, [&](const auto& feature) {
           return site->has(feature.second) && exclude_each_other(feature.first, event.name);
         });
}

const Event* Stage::draw(std::span<const Event> table) {
  std::vector<const Event*> allowed;
  for (const Event& event : table)
    if (allows(event)) allowed.push_back(&event);
  return allowed.empty() ? nullptr : &by_weight(allowed, random().next());
}

bool Stage::act(const Event* action) {
  if (action == nullptr) return false;
  say(fmt::format("--- action: {} ---", action->name));
  action_ = action->name;
  const bool has_happened = let_happen("action", *action);
  action_ = {};
  return has_happened;
}

void Stage::try_out(const Event* trial) {
  if (trial == nullptr) return;
  say(fmt::format("--- trial: {} ---", trial->name));
  come_to_rest();
  say("--- at rest ---");
  site->brought_image = TxId();  // a trial may destroy it
  if (let_happen("trial", *trial)) heal();
}

// It meets what is there at its beginning, because it may replace the site.
bool Stage::let_happen(std::string_view table, const Event& event) {
  const auto before = pairs_;
  note_met(event.name);
  for (const std::string_view fault : in_force_) pairs_.emplace(event.name, fault);
  const bool has_happened = event.happen(*this);
  if (has_happened)
    count(fmt::format("{}: {}", table, event.name));
  else
    pairs_ = before;
  return has_happened;
}

void Stage::note_met(std::string_view event) {
  pairs_.emplace(site->kind().name, event);
  for (const auto& [feature, needs] : features_) {
    if (!site->has(needs)) continue;
    pairs_.emplace(feature, event);
    pairs_.emplace(site->kind().name, feature);
  }
}

// --- What there is ---

bool Stage::has(std::string_view feature) const {
  const auto found = features_.find(feature);
  return found != features_.end() && site->has(found->second);
}

const std::vector<Host*>& Stage::hosts() const {
  return first_hosts_.at(site->has(kNodes) ? site->members.size() : site->kind().replicas);
}

std::vector<Sender*> Stage::senders() const {
  std::vector<Sender*> all;
  for (Host* one : hosts()) all.push_back(one);
  if (has("clients"))
    for (const auto& client : clients_) all.push_back(client.get());
  return all;
}

std::vector<Node*> Stage::nodes() const {
  std::vector<Node*> all;
  for (const auto& node : nodes_)
    if (node->wanted) all.push_back(node.get());
  return all;
}

Host* Stage::leader() const {
  Host* newest = nullptr;
  for (const auto& one : hosts_)
    if (one->is_awake() && one->leads() && (newest == nullptr || one->reign() > newest->reign()))
      newest = one.get();
  return newest;
}

std::uint64_t Stage::segment_bytes() const {
  return plan.is_on("tiny-segments") || trial_options ? 64U << 10 : 512U << 10;
}

Time Stage::busy_time() const {
  return 24 * delay + 16 * sync;
}

std::string Stage::new_name(std::string_view prefix) {
  return fmt::format("{}{}", prefix, ++names_[std::string(prefix)]);
}

Node& Stage::new_node() {
  Node& node = *nodes_.emplace_back(std::make_unique<Node>(*this, new_name("n")));
  node.wanted = true;
  return node;
}

void Stage::retire(Node& node) {
  node.wanted = false;
  node.kill();
}

std::string Stage::new_store(std::string_view role) {
  std::string address = fmt::format("store://{}/rm", new_name(role));
  SimStore& store = stores.at(address);
  store.traits.object_bytes_max = std::size_t{4096} << random().below(6);
  store.traits.lease = lease;
  store.traits.poll_interval = std::min(lease / 4, 250ms);
  store.latency = 200us + std::min<Time>(delay, 10ms);
  store.before = [this](const SimStoreCall& call) {
    Result<void> passed;
    for (const auto& [name, filter] : store_filters)
      if (passed) passed = filter(call);
    return passed;
  };
  store.after = [this, &store, address](const SimStoreCall& call) {
    if (traces() && call.verb != SimStoreCall::kGet && call.verb != SimStoreCall::kList)
      say(fmt::format("{}  {} {}", address, call.verb == SimStoreCall::kRemove ? "remove" : "put",
                      call.name));
    for (const auto& [name, watcher] : store_watchers) watcher(store, call);
    return ok();
  };
  stores_in_use.push_back(address);
  return address;
}

void Stage::place_replicas() {
  const std::size_t services = has("services") ? site->members.size() : 0;
  for (std::size_t i = 0; i < hosts_.size(); ++i)
    host(i).live_with(i < services ? site->members[i] : nullptr);
}

// Each simulated node has a new disk. So the files of a Service are copied to it, or from it.
std::unique_ptr<Site> Stage::move_to(std::unique_ptr<Site> target) {
  std::vector<std::pair<const SimDisk*, std::string>> folders;
  for (const Host* one : hosts()) {
    one->disk().add_directory(one->images());
    folders.emplace_back(&one->disk(), one->images());
  }
  target->has_images_apart = target->is_file() && has("services");
  site.swap(target);
  place_replicas();
  for (std::size_t i = 0; i < std::min(folders.size(), hosts().size()); ++i) {
    const auto& [disk, folder] = folders[i];
    if (disk == &host(i).disk()) continue;
    host(i).lose_images();
    for (const std::string& name : disk->list(folder))
      if (const std::string path = fmt::format("{}/{}", folder, name);
          disk->exists(path) && disk->size_of(path) > 0)
        host(i).disk().write_all(host(i).images() + "/" + name, disk->read_all(path));
  }
  return target;
}

void Stage::start_programs() {
  place_replicas();
  for (const auto& one : hosts_) one->wanted = false;
  for (const auto& client : clients_) client->wanted = false;
  for (Sender* sender : senders()) sender->wanted = true;
  for (const auto& one : hosts_)
    if (!one->wanted) one->kill();
  set_links();
}

void Stage::stop_programs() {
  for (Sender* sender : senders()) {
    sender->wanted = false;
    sender->kill();
  }
}

void Stage::begin_new_history() {
  for (const auto& [address, promised] : backups) std::erase(stores_in_use, address);
  std::erase(stores_in_use, vault);
  backups.clear();
  memory.clear();
  programs.poisons.clear();  // the log may end before the record that skips one
  if (plan.is_on("running-backup")) vault = new_store("vault");
}

SimLink Stage::good_link() const {
  return {.delay = {delay * 9 / 10, delay}, .split_percent = 2};
}

// A node writes on its loop, and stands still meanwhile.
SimLatency Stage::good_disk(const Process& process) const {
  const bool is_node = process.name().starts_with('n') && process.name() != "nfs";
  return {.sync = sync, .plain_percent = sync < 1ms ? 50U : 0U, .inline_blocks = is_node};
}

void Stage::set_links() {
  SimNetwork& network = world.network();
  network.set_link(good_link());
  std::vector<std::string> names;
  for (const Process* process : processes_)
    if (process->wanted && process != file_server_.get()) names.push_back(process->name());
  for (const std::string& from : names)
    for (const std::string& to : names) network.set_link(from, to, good_link());
  for (std::size_t i = 0; i < site->members.size(); ++i) {
    network.set_link(host(i).name(), site->members[i]->name(), {});
    network.set_link(site->members[i]->name(), host(i).name(), {});
  }
}

void Stage::equip(Process& process) {
  processes_.push_back(&process);
  SimMachine& machine = process.machine();
  stores.attach(machine);
  machine.disk().set_sync_is_noop(options_.sync_is_noop);
  machine.disk().set_latency(good_disk(process));
  world.network().set_handshake_time(process.name(), kHandshakeTime);
  if (age > 0) age_clock(*this, machine.clock());
  if (plan.is_on("drift"))
    machine.clock().set_rate_ppm(static_cast<std::int64_t>(random().below(18'000)) - 9000);
  machine.use_name_server(
      [this, &machine](const std::string& name) -> kj::Promise<Result<KnownAddresses::Addresses>> {
        return look_up(machine.clock(), name);
      });
}

Task<Result<KnownAddresses::Addresses>> Stage::look_up(Clock& clock, std::string name) {
  co_await clock.after(name_server.delay + 100us).exclusiveJoin(name_server.mended.wait());
  if (!name_server.answers) co_return fail(ErrorCode::kIo, "the name server does not answer");
  KnownAddresses::Addresses addresses;
  const auto astray = name_server.astray.find(name);
  addresses.push_back(astray == name_server.astray.end() ? name : astray->second);
  co_return addresses;
}

void Stage::keep_orphan(std::unique_ptr<LateDisk> way) {
  way->orphan(1ms + up_to(kOrphansLate));
  orphans_.push_back(std::move(way));
}

// --- Time ---

void Stage::pass(Time time) {
  const Time end = now() + time;
  do {
    world.run_for(std::min(kTick, end - now()));
    tick();
  } while (now() < end);
}

void Stage::tick() {
  judge.throw_if_broken();
  tend_the_programs(*this);
  for (Process* process : processes_) process->tend();
  check_each_tick(*this);
  if (!site->has(kElections) || has("caller-elects")) elect();
  if (writes && now() >= write_at_) write();
}

// The user's own election: when nobody leads, it asks one replica after the other.
void Stage::elect() {
  if (leader() != nullptr || now() < elect_at_) return;
  // A replica that is told to lead may outbid these commands, which must succeed without faults.
  const bool is_fencing = action_ == "fence" || action_ == "close";
  if (is_fencing && undo_.empty() && !workstation_->is_down()) return;
  const std::vector<Host*>& all = hosts();
  if (std::ranges::any_of(all, [](Host* h) { return h->is_awake() && h->is_asked_to_lead(); }))
    return;
  Host& next = *all[++elected_ % all.size()];
  if (!next.is_awake()) return;
  next.lead();
  elect_at_ = now() + 200ms;
}

void Stage::write() {
  // A sole voter gets a partner only after a round of 500 ms (R60). Slow disks need a pause for it.
  const Time pause = site->has(kArbiter) && sync > 100ms ? 10 * sync : kPauseOfWrites;
  for (const auto& one : hosts_) {
    if (!one->leads() || !one->may_submit() || !one->has_heard_all()) continue;
    one->submit(Fitness::kFit, padding, [this, pause, submitted = now()] {
      written_from_ = std::max(written_from_, submitted);
      write_at_ = std::max(write_at_, submitted + pause);
    });
  }
}

bool Stage::until(const std::function<bool()>& is_true, Time at_most) {
  for (const Time end = now() + at_most; !is_true(); pass(std::min(kTick, end - now())))
    if (now() >= end) return false;
  return true;
}

void Stage::await(const std::string& what, const std::function<bool()>& is_true,
                  const std::function<void()>& now_and_then) {
  for (const Time end = now() + kAwaitedMax; !until(is_true, 2s + 4 * busy_time());) {
    if (now_and_then) now_and_then();
    if (now() < end) continue;
    std::string text = "without faults, " + what;
    for (const Process* process : processes_)
      if (process->wanted && !process->runs())
        text += fmt::format("; {} does not run: {}", process->name(), process->problem());
    for (const Host* one : hosts())
      if (one->runs() && !one->status().failure.empty())
        text += fmt::format("; {}: {}", one->name(), one->status().failure);
    throw Violation{text};
  }
}

Time Stage::until_written(Time at_most) {
  const Time began = now();
  until(
      [&] {
        write_at_ = std::min(write_at_, began);
        return written_from_ >= began;
      },
      at_most);
  return now() - began;
}

void Stage::await_write(const std::string& when) {
  const Time began = now();
  await("nothing is acknowledged " + when, [&] { return written_from_ >= began; });
}

void Stage::work() {
  for (Sender* sender : senders()) {
    if (!sender->may_submit()) continue;
    for (auto left = random().below(random().percent(6) ? 100 : 6); left > 0; --left)
      sender->submit(Fitness::kFit, random().percent(5) ? random().below(900) : 0);
  }
  for (const Feature& feature : features())
    if (feature.work != nullptr && has(feature.name)) feature.work(*this);
  submit_while_memory_is_short(*this);
}

// --- Faults ---

bool Stage::strike() {
  if (next_fault_ != nullptr) return bring_about(*std::exchange(next_fault_, nullptr));
  const Event* fault = draw(faults());
  return fault != nullptr && strike(*fault);
}

bool Stage::strike(const Event& fault) {
  say(fmt::format("--- fault: {} ---", fault.name));
  if (!fault.happen(*this)) return false;
  struck(fault.name);
  return true;
}

void Stage::struck(std::string_view fault) {
  count(fmt::format("fault: {}", fault));
  note_met(fault);
  if (!action_.empty()) pairs_.emplace(action_, fault);
  in_force_.insert(fault);
  until_healed([] {});
}

void Stage::until_healed(std::function<void()> undo, Time lingers) {
  undo_.push_back(std::move(undo));
  lingers_ = std::max(lingers_, lingers);
}

void Stage::keep_down(Process& process) {
  process.kept_down = true;
  until_healed([&process] { process.kept_down = false; });
}

void Stage::lead_astray(const std::string& name, const std::string& machine) {
  name_server.astray[name] = machine;
  until_healed(
      [this, name] {
        name_server.astray.erase(name);
        name_server.astray_until[name] = now();
      },
      kWrongAddressLingers);
}

std::size_t Stage::names_astray_for(const Process& process) {
  const Time since = std::max(process.started_at(), now() - kWrongAddressLingers);
  return name_server.astray.size() +
         std::ranges::count_if(name_server.astray_until, [&](const auto& name) {
           return name.second >= since && !name_server.astray.contains(name.first);
         });
}

void Stage::heal() {
  if (undo_.empty()) return;
  say("--- all is healed ---");
  for (const std::function<void()>& undo : std::exchange(undo_, {})) undo();
  world.network().heal_all();
  in_force_.clear();
  quiet_at_ = std::max(quiet_at_, now() + std::exchange(lingers_, Time(0)));
}

// Empty: nobody.
std::string Stage::who_lags(StateMark state, TxId txid) const {
  for (const Process* process : processes_)
    if (process->wanted && !process->runs()) return process->name();
  for (const Host* one : hosts())
    if (one->state().mark().transactions < state.transactions || one->core().unfit())
      return one->name();
  for (const Node* node : site->members)
    if (!node->has_committed(txid)) return node->name();
  return "";
}

void Stage::settle() {
  heal();
  await_write("after all was healed");
  const StateMark state = history.end();
  const TxId txid = history.last_txid();
  // Without elections the log may be purged before its image is in the shared directory.
  const auto make_an_image = [this] {
    if (Host* active = leader(); active != nullptr && !site->has(kElections))
      active->call(active->core().checkpoint());
  };
  try {
    await(
        "a process does not catch up", [&] { return who_lags(state, txid).empty(); },
        make_an_image);
  } catch (Violation& violation) {
    violation.text += fmt::format(" (waiting for {})", who_lags(state, txid));
    throw;
  }
}

bool Stage::is_pair_ready() {
  const Node& first = *site->members.front();
  if (first.copy() == nullptr) return false;
  // The replicas notice only after some seconds that the arbiter has lost the ballot.
  unsigned objects = 0;
  for (const auto& [name, bytes] : stores.at(site->arbiter()).objects) {
    if (name.find(to_hex(first.configuration().ballot)) == std::string::npos) continue;
    if (name.ends_with(".verdict")) return false;
    ++objects;
  }
  if (objects != 2) return false;
  return std::ranges::all_of(site->members,
                             [&](const Node* node) {
                               return node->copy() != nullptr &&
                                      node->configuration() == first.configuration() &&
                                      may_win(node->configuration(), node->disk_id()) &&
                                      node->configuration().only.is_nil() &&
                                      node->has_committed(node->configuration().txid);
                             }) &&
         std::ranges::all_of(hosts(), [](const Host* one) {
           return one->runs() && one->status().copies.arbiter_ready;
         });
}

void Stage::come_to_rest() {
  heal();
  if (now() < quiet_at_) pass(quiet_at_ - now());
  for (int attempt = 0;; ++attempt) {
    demand(attempt < 20, "without faults, one reign follows the other");
    settle();
    // A backlog from before would keep the next leader from submitting the write that a trial
    // times.
    await("a standby or a client gets no answer", [this] {
      return std::ranges::all_of(senders(), [this](const Sender* sender) {
        return sender == leader() || (sender->runs() && sender->has_heard_all());
      });
    });
    if (site->has(kTwoNodes | kArbiter))
      await("the pair does not get both copies back", [this] { return is_pair_ready(); });
    const std::uint64_t reigns = history.reigns();
    pass(std::max<Time>(lease, 1200ms) + busy_time());
    if (reigns == history.reigns() && leader() != nullptr &&
        (!site->has(kTwoNodes | kArbiter) || is_pair_ready()))
      return;
  }
}

}  // namespace varve::sim
