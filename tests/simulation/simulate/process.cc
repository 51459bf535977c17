#include "tests/simulation/simulate/process.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

using namespace std::chrono_literals;

Process::Process(Stage& stage, const std::string& name)
    : stage_(stage), machine_(stage.world.add_machine(name)) {
  disk().add_directory("/" + name);
  disk().add_directory("/tmp");
  disk().observe(std::bind_front(&Process::observe, this));
  stage.equip(*this);
}

void Process::observe(std::uint64_t number, const SimOperation& operation) {
  if (stage_.traces() && operation.changes_disk())
    stage_.say(fmt::format("{}  disk {}: {}", name(), number, operation.describe()));
  if (trap && trap(number, operation)) trap = nullptr;
}

void Process::start() {
  if (!is_down()) return;
  power_on();
  stage_.say("start " + name());
  late_ =
      std::make_unique<LateDisk>(stage_.file_server().disk(), machine_.clock(), stage_.random());
  state_ = State::kStarting;
  started_at_ = stage_.now();
  delay_some_file_operations(0s);
  calls_.add(begin());
}

void Process::delay_some_file_operations(Time most) {
  if (!is_down()) late_->set_delays(200us, std::max<Time>(most, 5ms));
}

std::vector<Process*> Process::on_this_host() const {
  std::vector<Process*> all = stage_.processes();
  std::erase_if(all, [this](const Process* other) { return other->disk_owner_ != disk_owner_; });
  return all;
}

void Process::use_disk_of(Process& owner) {
  kill();
  power_on();
  owner.power_on();
  disk_owner_ = &owner;
  pages_.lose_all();
  ++stage_.programs.endangered_pages;
}

// A simulated disk forgets its open files with its power. Their users would wait for ever.
void Process::power_on() {
  if (!machine_.is_off() && !disk_owner_->machine_.is_off()) return;
  lose_power();
  for (Process* here : on_this_host()) {
    for (Process* other : stage_.processes())
      if (other->mounted_.contains(here->name())) other->kill();
    here->machine_.power_on(stage_.random());
    if (stage_.random().percent(50)) here->pages_.lose_all();
  }
}

Task<void> Process::begin() {
  const Result<void> opened = co_await open();
  state_ = opened ? State::kRuns : State::kFailed;
  problem_ = opened ? "" : opened.error().text();
  if (opened) co_return;
  stage_.say(fmt::format("{} does not start: {}", name(), problem_));
  met(opened.error());
}

void Process::met(const Error& error) {
  if (stage_.judge.excuses(Rule::kImageAtStart) &&
      error.text().find("no image at or above it can be used (there is none)") != std::string::npos)
    return;
  if (error.code() != ErrorCode::kDamaged && error.code() != ErrorCode::kForeign) return;
  // While a name leads to another cluster and other nodes are down, this alarm is true.
  if (error.code() == ErrorCode::kForeign && stage_.names_astray_for(*this) > 0) return;
  last_alarm = error.text();
  stage_.judge.broken(fmt::format("a false alarm of {}: {}", name(), last_alarm),
                      Rule::kNoFalseAlarm);
}

void Process::kill() {
  if (is_down()) return;
  stage_.say(name() + " ends");
  state_ = State::kDown;
  calls_.clear();
  drop();
  if (mounted_.contains(stage_.file_server().name())) stage_.keep_orphan(std::move(late_));
  late_ = nullptr;
  mounted_.clear();
  // The machine wakes, and its clock may have stood still.
  if (machine_.clock().is_suspended()) machine_.clock().set_rate_ppm(0);
  machine_.kill_connections();
}

void Process::lose_power() {
  ++stage_.programs.endangered_pages;
  for (Process* here : on_this_host()) here->machine_.power_off();
  for (Process* here : on_this_host()) here->kill();
}

void Process::tend() {
  if ((state_ == State::kRuns || (is_down() && !wanted)) && !machine_.is_off()) return;
  if (state_ == State::kFailed) start_at_ = stage_.now() + 200ms;
  if (state_ == State::kFailed) kill();
  if (machine_.is_off()) lose_power();
  if (!kept_down) power_on();
  if (wanted && !kept_down && stage_.now() >= start_at_) start();
}

Seams Process::seams() {
  const Seams own = machine_.seams();
  return {own.clock, *this, own.network, own.random, own.workers, own.log, own.stores};
}

Disk& Process::disk_of(const std::string& path) {
  const std::string first = path.substr(1, path.find('/', 1) - 1);
  for (const Process* other : stage_.processes()) {
    if (other == this || other->name() != first) continue;
    mounted_.insert(first);
    if (other == &stage_.file_server()) return *late_;
    return other->machine_.disk();
  }
  return path.starts_with(Node::kDirectory) ? disk() : machine_.disk();
}

kj::Promise<Result<kj::Own<Directory>>> Process::open_directory(std::string path) {
  return disk_of(path).open_directory(path);
}

kj::Promise<Result<kj::Own<Directory>>> Process::create_directory(std::string path) {
  return disk_of(path).create_directory(path);
}

}  // namespace varve::sim
