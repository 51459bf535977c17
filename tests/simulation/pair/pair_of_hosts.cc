#include "tests/simulation/pair/pair_of_hosts.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "base/uuid.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds kPairTick{5};
constexpr milliseconds kPauseOfReader{150};

class Unwatched final : public WorkWatcher {
 public:
  void step(const std::string& /*text*/) override {}
  void reached(TxId /*txid*/, TxId /*end*/) override {}
};

}  // namespace

PairOfHosts::PairOfHosts(std::uint64_t seed) : cluster(seed, kSpare, kSpare), stores_(world()) {
  for (unsigned host = 1; host <= 2; ++host) {
    const std::string name = fmt::format("rm{}", host);
    stores_.attach(world().machine(name));
    at(host).replica = std::make_unique<SimReplica>(world(), cluster.url(2), name);
    replica(host).election.stands = true;
    replica(host).options.arbiter = kArbiter;
    replica(host).options.quorum_patience = seconds(3);
    replica(host).on_reply = std::bind_front(&PairOfHosts::note_reply, this, host);
    network().set_link(name, SimCluster::name_of(host), {});
    network().set_link(SimCluster::name_of(host), name, {});
  }
  set_delay(std::chrono::microseconds(200));
  arbiter().before = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    for (unsigned host = 1; host <= 2; ++host)
      if (at(host).has_no_arbiter && call.sender == &process_of(host).clock())
        return Result<void>(fail(ErrorCode::kIo, "no route to the arbiter"));
    return on_call ? on_call(call) : ok();
  };
  tasks_.add(keep_ticking());
}

PairOfHosts::~PairOfHosts() noexcept {}

void PairOfHosts::demand(bool holds, const std::string& or_else) {
  if (!holds) throw std::runtime_error(or_else);
}

void PairOfHosts::start(FormatPlan plan) {
  cluster.start_all(2);
  cluster.format(2, plan);
  start_host(1);
  demand(until_written() < seconds(10), "the first replica does not write");
  start_host(2);
  rest(milliseconds(1200));  // nodes that have just started assume a hold
  if (!replica(1).options.arbiter.empty()) await_ready();
}

// --- Processes and machines ---

void PairOfHosts::start_node(unsigned node) {
  if (cluster.machine(node).is_off()) cluster.machine(node).power_on(world().random());
  if (!cluster.runs(node)) cluster.start(node);
  demand(cluster.runs(node), fmt::format("n{} does not start", node));
}

Result<void> PairOfHosts::start_replica(unsigned host) {
  if (runs(host)) return ok();
  if (process_of(host).is_off()) process_of(host).power_on(world().random());
  Result<void> started = replica(host).start();
  at(host).runs = started.has_value();
  demand(started || started.error().code() != ErrorCode::kDamaged,
         started ? "" : started.error().text());
  return started;
}

void PairOfHosts::start_host(unsigned host) {
  start_node(host);
  const Result<void> started = start_replica(host);
  demand(started.has_value(), started ? "" : started.error().text());
}

void PairOfHosts::kill_node(unsigned node) {
  if (cluster.runs(node)) cluster.kill(node);
}

void PairOfHosts::kill_replica(unsigned host) {
  if (!runs(host)) return;
  compare_state(host);
  Host& one = at(host);
  one.reads.clear();
  one.runs = one.is_writing = one.is_reading = false;
  one.compared = 0;
  one.replica->kill();
}

void PairOfHosts::kill_host(unsigned host) {
  kill_replica(host);
  kill_node(host);
}

void PairOfHosts::power_off(unsigned host) {
  process_of(host).power_off();
  kill_replica(host);
  cluster.lose_power(host);
}

void PairOfHosts::wipe_node(unsigned node) {
  start_node(node);  // so that its directory is there
  kill_node(node);
  SimDisk& disk = cluster.machine(node).disk();
  disk.settle();
  wipe_directory(disk, "/journal");
}

// --- The network and the arbiter ---

void PairOfHosts::set_delay(Time delay) {
  network().set_delay({delay * 9 / 10, delay});
}

void PairOfHosts::each_way_from(unsigned host,
                                const std::function<void(std::string, std::string)>& link) {
  for (const char* sender : {"n", "rm"})
    for (const char* receiver : {"n", "rm"})
      link(fmt::format("{}{}", sender, host), fmt::format("{}{}", receiver, 3 - host));
}

void PairOfHosts::separate() {
  for (unsigned host = 1; host <= 2; ++host)
    each_way_from(host, [this](const auto& from, const auto& to) { network().block(from, to); });
}

std::optional<Uuid> PairOfHosts::verdict_on(Uuid ballot) {
  for (const auto& [name, bytes] : arbiter().objects)
    if (name.ends_with(to_hex(ballot) + ".verdict")) return uuid_from_hex(as_text(bytes));
  return std::nullopt;
}

// --- An operator ---

Task<Result<void>> PairOfHosts::add(unsigned node) {
  Unwatched watcher;
  MemberChange change(cluster.client(kSpare), cluster.url(kSpare), {}, watcher);
  co_return co_await change.add(SimCluster::address_of(node));
}

Task<Result<void>> PairOfHosts::remove(unsigned node, bool force) {
  Unwatched watcher;
  MemberChange change(cluster.client(kSpare), cluster.url(kSpare), {}, watcher);
  co_return co_await change.remove(SimCluster::address_of(node), force);
}

// --- Time ---

void PairOfHosts::rest(Time time) {
  world().run_for(time);
  demand(broken_.empty(), broken_);
}

bool PairOfHosts::until(const std::function<bool()>& is_true, Time at_most, Time step) {
  for (const Time end = now() + at_most; !is_true(); rest(step))
    if (now() >= end) return false;
  return true;
}

PairOfHosts::Time PairOfHosts::until_written(Time at_most) {
  const Time began = now();
  const std::uint64_t before = submitted_;
  return until([&] { return newest_written_ > before; }, at_most) ? now() - began : at_most;
}

PairOfHosts::Time PairOfHosts::work(Time time) {
  Time longest{0};
  for (const Time end = now() + time; now() < end;) longest = std::max(longest, until_written());
  return longest;
}

bool PairOfHosts::is_ready() {
  if (leader() == 0) return false;
  for (unsigned host = 1; host <= 2; ++host) {
    if (!runs(host) || !cluster.runs(host) || !status_of(host).copies.arbiter_ready) return false;
    const wire::CopyState copy = cluster.copy(host).state();
    const Configuration pair = configuration_at(host);
    const bool is_open = std::ranges::count_if(arbiter().objects, [&](const auto& object) {
                           return object.first.find(to_hex(pair.ballot)) != std::string::npos;
                         }) == 2;
    if (!may_win(pair, copy.disk) || !pair.only.is_nil() || !is_open || verdict_on(pair.ballot) ||
        !copy.tail_certain || copy.holed)
      return false;
  }
  return configuration_at(1) == configuration_at(2);
}

void PairOfHosts::await_ready(Time at_most) {
  if (until([this] { return is_ready(); }, at_most, milliseconds(50))) return;
  std::string text = fmt::format("the pair is not ready; rm{} leads", leader());
  for (unsigned host = 1; host <= 2; ++host) {
    if (cluster.runs(host))
      text += fmt::format("; n{}: {}", host, members_text(configuration_at(host)));
    if (runs(host)) text += fmt::format("; rm{}: {}", host, status_of(host).copies.arbiter_problem);
  }
  demand(false, text);
}

void PairOfHosts::check_states() {
  const std::size_t entries = entries_acknowledged_;
  for (unsigned host = 1; host <= 2; ++host) {
    const auto has_all = [&] { return !runs(host) || replica(host).state().size() >= entries; };
    demand(until(has_all), fmt::format("rm{} lacks acknowledged transactions", host));
  }
  rest(kPairTick);
}

// --- What there is ---

unsigned PairOfHosts::leader() {
  const auto reign = [this](unsigned host) {
    return runs(host) ? replica(host).core().reign() : std::nullopt;
  };
  if (!reign(1) && !reign(2)) return 0;
  return reign(1) > reign(2) ? 1 : 2;
}

std::size_t PairOfHosts::reigns() const {
  std::size_t begun = 0;
  for (const Host& host : hosts_)
    for (const std::string& role : host.replica->roles) begun += role.starts_with("active") ? 1 : 0;
  return begun;
}

Configuration PairOfHosts::configuration_at(unsigned node) {
  return decode_configuration(as_bytes(cluster.copy(node).log()->configuration().bytes)).value();
}

Status PairOfHosts::status_of(unsigned host) {
  Status status = replica(host).core().status();
  replica(host).elections().links().report(status);
  return status;
}

// --- The users, and the checks ---

Task<void> PairOfHosts::keep_ticking() {
  while (true) {
    co_await world().clock().after(kPairTick);
    tick();
  }
}

void PairOfHosts::tick() {
  unsigned holding = 0;
  for (unsigned host = 1; host <= 2; ++host) {
    if (!runs(host)) continue;
    const auto& hold = replica(host).hold;
    if (hold != nullptr && hold->holds(process_of(host).clock().since_boot())) ++holding;
    compare_state(host);
    if (process_of(host).clock().is_suspended()) continue;
    write_at(host);
    read_at(host);
  }
  if (holding > 1) note_broken("two replicas hold at one moment");
  if (on_tick) on_tick();
}

void PairOfHosts::compare_state(unsigned host) {
  const std::vector<std::string>& state = replica(host).state();
  std::size_t& compared = at(host).compared;
  if (state.size() < compared) compared = 0;  // it loads an image
  for (; compared < state.size(); ++compared) {
    if (compared == history_.size()) history_.push_back(state[compared]);
    if (history_[compared] != state[compared])
      note_broken(fmt::format("rm{} has another transaction in place {}", host, compared + 1));
  }
}

void PairOfHosts::write_at(unsigned host) {
  Host& one = at(host);
  if (one.is_writing || now() < one.write_at || !one.replica->leads()) return;
  one.is_writing = true;
  one.submitted = ++submitted_;
  one.replica->submit(fmt::format("{:x<{}}", fmt::format("<{}>", submitted_), transaction_bytes));
}

void PairOfHosts::note_reply(unsigned host, const std::string& text,
                             const Result<Committed>& done) {
  at(host).is_writing = false;
  at(host).write_at = now() + pause_of_client;
  if (!done) return;
  compare_state(host);
  ++written;
  last_written = text;
  newest_written_ = std::max(newest_written_, at(host).submitted);
  entries_acknowledged_ = std::max<std::size_t>(entries_acknowledged_, done->reply.code);
  acknowledged_ = std::max(acknowledged_, done->txid);
}

void PairOfHosts::read_at(unsigned host) {
  Host& one = at(host);
  if (one.is_reading || now() < one.read_at) return;
  one.is_reading = true;
  auto check = [this, host, due = acknowledged_](const Result<TxId>& view) {
    at(host).is_reading = false;
    at(host).read_at = now() + kPauseOfReader;
    if (view) ++latest_views;
    if (view && *view < due)
      note_broken(fmt::format("the latest view of rm{} has txid {}, and txid {} was acknowledged",
                              host, view->value, due.value));
    if (!view && view.error().code() == ErrorCode::kDamaged) note_broken(view.error().text());
  };
  one.reads.add(one.replica->core().latest(seconds(1)).then(kj::mv(check)));
}

void PairOfHosts::note_broken(std::string rule) {
  if (broken_.empty()) broken_ = fmt::format("at {} ms: {}", now() / milliseconds(1), rule);
}

}  // namespace varve
