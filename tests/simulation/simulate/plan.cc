#include "tests/simulation/simulate/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/result.h"
#include "tests/simulation/simulate/coverage.h"
#include "tests/support/sim/sim_random.h"

namespace varve::sim {
namespace {

// With half of them off, the rare orders of the others come up more often.
constexpr unsigned kEventsOnPercent = 50;

std::uint64_t number_for(std::uint64_t seed, std::string_view name) {
  for (const char letter : name) seed = SimRandom(seed).next() + static_cast<std::uint8_t>(letter);
  return SimRandom(seed).next();
}

std::map<std::string_view, std::vector<std::string_view>> names_by_table() {
  std::map<std::string_view, std::vector<std::string_view>> names;
  for (const Feature& row : features()) names["features"].push_back(row.name);
  for (const Event& row : faults()) names["faults"].push_back(row.name);
  for (const Event& row : actions()) names["actions"].push_back(row.name);
  for (const Event& row : trials()) names["trials"].push_back(row.name);
  return names;
}

std::vector<const Kind*> kinds_for(const Aim& aim) {
  const Traits needs = aim.action->needs | aim.fault->needs;
  std::vector<const Kind*> fitting;
  for (const Kind& kind : kinds())
    if ((kind.traits & needs) == needs) fitting.push_back(&kind);
  return fitting;
}

std::vector<Aim> all_aims() {
  std::vector<Aim> aims;
  for (const Event& action : actions())
    for (const Event& fault : faults())
      if (!exclude_each_other(action.name, fault.name) && !kinds_for({&action, &fault}).empty())
        aims.push_back({&action, &fault});
  return aims;
}

Aim aim_of(std::uint64_t seed) {
  static const std::vector<Aim> aims = all_aims();
  constexpr std::uint64_t kStride = 7919;  // a prime: neighbours differ, and none is left out
  return aims[seed % aims.size() * kStride % aims.size()];
}

}  // namespace

const Kind* find_kind(std::string_view name) {
  for (const Kind& kind : kinds())
    if (kind.name == name) return &kind;
  return nullptr;
}

Result<Plan> Plan::draw(std::uint64_t seed, const std::vector<std::string>& settings) {
  Plan plan;
  plan.aim_ = aim_of(seed);
  plan.journal_ = &by_weight(kinds_for(plan.aim_), number_for(seed, "journal"));
  const auto draw_part = [&](std::string_view name, unsigned percent) {
    if (number_for(seed, name) % 100 < percent) plan.on_.insert(name);
  };
  for (const Feature& feature : features()) draw_part(feature.name, feature.percent);
  for (const auto& table : {faults(), actions(), trials()})
    for (const Event& event : table) draw_part(event.name, kEventsOnPercent);
  std::vector<const Event*> fitting;
  for (const Event& trial : trials())
    if ((plan.journal_->traits & trial.needs) == trial.needs) fitting.push_back(&trial);
  plan.first_trial_ = fitting.at(number_for(seed, "trial") % fitting.size());
  plan.make_room_for(*plan.first_trial_);
  plan.make_room_for(*plan.aim_.action);
  plan.make_room_for(*plan.aim_.fault);
  for (const std::string& setting : settings) TRY(plan.set(setting));
  return plan;
}

bool Plan::brings_about(std::string_view part) const {
  const auto feature = std::ranges::find(features(), part, &Feature::name);
  if (feature != features().end())
    return is_on(part) && (journal_->traits & feature->needs) == feature->needs;
  return part == journal_->name || part == aim_.action->name || part == aim_.fault->name ||
         part == first_trial_->name;
}

void Plan::make_room_for(const Event& aimed) {
  on_.insert(aimed.name);
  on_.insert(aimed.helper);
  for (const Feature& feature : features())
    if (exclude_each_other(feature.name, aimed.name)) on_.erase(feature.name);
}

Result<void> Plan::set(std::string_view setting) {
  const std::size_t equals = setting.find('=');
  const std::string_view key = setting.substr(0, equals);
  const std::string_view value = equals == setting.npos ? "" : setting.substr(equals + 1);
  const auto refusal = [setting](std::string_view expected) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--set {}: expected {}; see --list", setting, expected));
  };
  if (key == "journal" || key == "target") {
    const Kind* kind = find_kind(value);
    if (kind == nullptr) return refusal("a kind of journal as the value");
    (key == "journal" ? journal_ : target_) = kind;
    return ok();
  }
  bool known = false;
  for (const auto& [table, names] : names_by_table()) {
    for (const std::string_view name : names) {
      if (key != name && key != table) continue;
      known = true;
      on_.erase(name);
      if (value == "on") on_.insert(name);
    }
  }
  if (!known) return refusal("journal, target, a part or a table as the key");
  if (value != "on" && value != "off") return refusal("on or off as the value");
  return ok();
}

std::string Plan::text() const {
  std::string text =
      fmt::format("journal: {}\naim: {} + {}", journal_->name, aim_.action->name, aim_.fault->name);
  for (const auto& [table, names] : names_by_table()) {
    text += fmt::format("\n{}:", table);
    for (const std::string_view name : names)
      if (is_on(name)) text += fmt::format(" {}", name);
  }
  return text;
}

}  // namespace varve::sim
