#include "tests/simulation/store/store_stage.h"

#include <array>

#include "tests/simulation/trace_line.h"
#include "tests/simulation/violation.h"

namespace varve {

using namespace std::chrono_literals;

StoreStage::StoreStage(SimWorld& world, const StoreSimulationOptions& options,
                       SeedProgram::Counts& counts)
    : world_(world),
      options_(options),
      counts_(counts),
      stores_(world),
      store_(stores_.at("store://main/rm")),
      archive_(stores_.at("store://archive/rm")),
      url_(*parse_journal_url(random().percent(50) ? "store://main/rm?archive=store://archive/rm"
                                                   : "store://main/rm")) {
  for (std::size_t i = 1; i <= kMachines; ++i) {
    SimMachine& added = *machines_.emplace_back(&world.add_machine(fmt::format("rm{}", i)));
    added.clock().set_rate_ppm(10'000 * (static_cast<std::int64_t>(random().below(3)) - 1));
    stores_.attach(added);
  }
  for (SimStore* store : {&store_, &archive_}) {
    store->traits = {.object_bytes_max = std::size_t{1024} << random().below(4),
                     .lease = kStageLease};
    store->latency = 1ms + up_to(10ms);
    store->after = [this, store](const SimStoreCall& call) {
      after_request(*store, call);
      return ok();
    };
  }
  if (random().percent(25)) store_.traits.budget_bytes = url_.archive ? 100'000 : 1'000'000;
}

std::chrono::nanoseconds StoreStage::up_to(std::chrono::nanoseconds most) {
  return std::chrono::nanoseconds(random().below(most.count()));
}

std::string StoreStage::new_transaction() {
  const std::size_t padding = random().percent(10) ? random().below(3000) : 0;
  return std::to_string(++transactions_) + std::string(padding, '.');
}

void StoreStage::trace(const std::string& line) {
  if (!options_.trace) return;
  while (log_lines_traced_ < world_.log_lines().size())
    options_.trace("  log: " + world_.log_lines()[log_lines_traced_++]);
  options_.trace(trace_line(world_.clock(), line));
}

void StoreStage::note(const std::string& event, const std::string& detail) {
  ++counts_[event];
  trace(event + " " + detail);
}

void StoreStage::require(bool holds, const std::string& otherwise) {
  if (holds || !violation_.empty()) return;
  violation_ = otherwise;
  trace("violation: " + otherwise);
}

void StoreStage::run_for(std::chrono::nanoseconds time) {
  const std::chrono::nanoseconds until = world_.clock().now() + time;
  do {
    world_.run_for(20ms);
    if (!violation_.empty()) throw Violation{violation_};
    if (on_look) on_look();
    holds_.look();
  } while (world_.clock().now() < until);
}

void StoreStage::run_until(const std::function<bool()>& reached, const std::string& otherwise) {
  const std::chrono::nanoseconds until = world_.clock().now() + 2min;
  while (!reached()) {
    require(world_.clock().now() < until, otherwise);
    run_for(200ms);
  }
}

// Each seed lacks some faults and has more of others, so that rare orders of the rest come up.
SimStoreFaults StoreStage::draw_faults() {
  SimStoreFaults f = SimStoreFaults::all();
  for (unsigned* rate : {&f.lost_request, &f.lost_answer, &f.late_request, &f.twice, &f.slow,
                         &f.vanishes, &f.stale_read, &f.torn_note, &f.wrong_watch})
    *rate *= static_cast<unsigned>(random().below(4));
  return f;
}

void StoreStage::run_with_faults(const std::function<void()>& step) {
  calm_ = false;
  store_.faults = draw_faults();
  archive_.faults = draw_faults();
  for (unsigned i = 0; i < options_.steps; ++i) {
    if (random().percent(12)) begin_fault();
    step();
    run_for(up_to(1s));
  }
  trace("--- no more faults ---");
  calm_ = true;
  fault_ends_.clear();
  for (SimMachine* sleeper : machines_) sleeper->resume();
  for (SimStore* store : {&store_, &archive_}) {
    store->faults = {};
    for (const auto& [fault, count] : store->counts) counts_[fault] += count;
  }
  counts_["looks at a hold"] += holds_.looks();
}

void StoreStage::begin_fault() {
  if (random().percent(50)) return put_to_sleep(machine(random().below(kMachines)));
  const bool of_archive = url_.archive && random().percent(50);
  SimStoreFaults& faults = (of_archive ? archive_ : store_).faults;
  const std::array<std::pair<bool*, const char*>, 3> spells = {
      {{&faults.away, "away"}, {&faults.full, "full"}, {&faults.denied, "denies"}}};
  const auto spell = spells.at(random().below(spells.size()));
  note(fmt::format("{} {}", of_archive ? "archive" : "store", spell.second));
  *spell.first = true;
  const std::chrono::nanoseconds time = up_to(random().percent(10) ? 20s : 2s);
  fault_ends_.add(world_.clock().after(time).then([spell] { *spell.first = false; }));
}

void StoreStage::put_to_sleep(SimMachine& sleeper) {
  if (sleeper.clock().is_suspended()) return;
  note("sleeps", sleeper.name());
  sleeper.suspend();
  fault_ends_.add(world_.clock().after(up_to(6s)).then([&sleeper] { sleeper.resume(); }));
}

void StoreStage::after_request(SimStore& store, const SimStoreCall& call) {
  constexpr std::array kVerbs = {"create", "overwrite", "get", "list", "remove"};
  for (SimMachine* sender : machines_) {
    if (&sender->clock() != call.sender) continue;
    if (options_.trace)
      trace(fmt::format("{}  {} {}", sender->name(), kVerbs.at(call.verb), call.name));
    // What a listing has shown gets old during the sleep.
    const unsigned one_in = call.verb == SimStoreCall::kList ? 100 : 3000;
    if (!calm_ && random().below(one_in) == 0) put_to_sleep(*sender);
  }
  if (call.verb != SimStoreCall::kCreate || !store.objects.contains(call.name)) return;
  const bool is_read_back = call.name.starts_with("parts/") && !call.name.starts_with("parts/tail");
  if (is_read_back && parts_seen_.insert(call.name).second && !calm_ && random().below(300) == 0) {
    note("parts stored wrongly", call.name);
    store.objects.at(call.name).back() ^= std::byte{1};
  }
  if (options_.sync_is_noop && call.name.starts_with("tail/") && random().percent(10))
    store.objects.erase(call.name);
}

}  // namespace varve
