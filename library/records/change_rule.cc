#include "library/records/change_rule.h"

#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <stdexcept>
#include <string>

#include "library/records/query_scope.h"
#include "varve/find_result.h"

namespace varve {
namespace {

thread_local std::uint32_t feature_version_of_thread = UINT32_MAX;

// A new thread inherits the name of the thread that starts it. Nothing else tells the threads of
// apply() from a thread of the program that only happens to run during a transaction.
std::string_view name_of_this_thread() {
  thread_local std::array<char, 16> name{};
  if (name.front() == '\0') ::pthread_getname_np(::pthread_self(), name.data(), name.size());
  return name.data();
}

[[noreturn]] void refuse(const StateMachine& machine, const std::string& mistake) {
  if (QueryScope* const query = QueryScope::of(machine)) query->note_mistake(mistake);
  throw std::logic_error(mistake);
}

// For the mistake of a thread that apply() may be waiting for.
std::string_view advice_on_threads(const StateMachine& machine) {
  const bool is_applying = std::atomic_ref(detail::MachineHooks::of(machine).applying_thread) != 0;
  return is_applying && QueryScope::of(machine) == nullptr
             ? "; a thread that helps apply() must be started by apply() or finish_load(), and "
               "keep its name"
             : "";
}

}  // namespace

bool is_driven(const StateMachine& machine) {
  if (QueryScope::of(machine) != nullptr) return false;
  detail::MachineHooks& hooks = detail::MachineHooks::of(machine);
  const std::uint64_t applying = std::atomic_ref(hooks.applying_thread);
  if (applying == number_of_this_thread() || std::atomic_ref(hooks.engines) == 0) return true;
  const bool is_loading = std::atomic_ref(hooks.is_loading);
  if (applying == 0 && !is_loading) return false;
  return is_loop(hooks) || name_of_this_thread() == "varve-loop" ||
         (is_loading && name_of_this_thread().starts_with("varve-work-"));
}

void check_change(const StateMachine& machine, std::string_view part) {
  if (is_driven(machine)) return;
  refuse(machine, fmt::format("it would change \"{}\" outside the log: submit a transaction, and "
                              "let apply() change it{}",
                              part, advice_on_threads(machine)));
}

void check_read(const StateMachine& machine, std::string_view part, std::string_view advice) {
  if (is_loop(detail::MachineHooks::of(machine)) && QueryScope::of(machine) == nullptr) return;
  if (is_driven(machine)) return;
  refuse(machine, fmt::format("it reads the live \"{}\", which apply() changes meanwhile: {}{}",
                              part, advice, advice_on_threads(machine)));
}

void check_is_in_apply(const StateMachine& machine, std::string_view function,
                       std::string_view advice) {
  if (!is_driven(machine))
    refuse(machine, fmt::format("{} works only in apply(): {}", function, advice));
}

std::uint32_t feature_version_of(const StateMachine& machine) {
  return std::min(feature_version_of_thread,
                  std::atomic_ref(detail::MachineHooks::of(machine).feature_version)
                      .load(std::memory_order_relaxed));
}

void use_feature_version_on_this_thread(std::uint32_t version) {
  feature_version_of_thread = version;
}

void detail::throw_logic_error(const char* text) {
  throw std::logic_error(text);
}

// An optimized program of 0.9.0 went on with a record of defaults, and its log must still replay.
void detail::refuse_missing_record() {
  if (feature_version_of_thread >= kVersionOfLoopRules)
    throw_logic_error("find() has found no record: check its result before * or ->");
}

}  // namespace varve
