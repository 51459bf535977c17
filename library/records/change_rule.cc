#include "library/records/change_rule.h"

#include <fmt/format.h>

#include <atomic>
#include <stdexcept>

#include "library/records/query_scope.h"

namespace varve {
namespace {

thread_local bool changes_are_forbidden = false;
thread_local bool thread_has_old_rules = false;

bool is_driven(detail::MachineHooks& hooks) {
  const std::uint64_t applying = std::atomic_ref(hooks.applying_thread);
  if (applying == number_of_this_thread() || std::atomic_ref(hooks.engines) == 0) return true;
  return !changes_are_forbidden && (applying != 0 || std::atomic_ref(hooks.is_loading));
}

}  // namespace

void check_change(const StateMachine& machine, const std::string& part) {
  QueryScope* const query = QueryScope::of(machine);
  if (query == nullptr && is_driven(detail::MachineHooks::of(machine))) return;
  const std::string mistake = fmt::format(
      "it would change \"{}\" outside the log: submit a transaction, and let apply() change it",
      part);
  if (query != nullptr) query->note_mistake(mistake);
  throw std::logic_error(mistake);
}

bool has_old_rules(const StateMachine& machine) {
  return thread_has_old_rules || std::atomic_ref(detail::MachineHooks::of(machine).has_old_rules)
                                     .load(std::memory_order_relaxed);
}

void use_old_rules_on_this_thread(bool uses) {
  thread_has_old_rules = uses;
}

void forbid_changes_on_this_thread() {
  changes_are_forbidden = true;
}

}  // namespace varve
