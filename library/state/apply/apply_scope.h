// Marks the time in which the program applies a transaction, so that other threads can ask for it.
//
// Threads: the static functions are any thread's.
#pragma once

#include <atomic>
#include <cstdint>

#include "library/records/change_rule.h"
#include "varve/state_machine.h"

namespace varve {

class ApplyScope {
 public:
  ApplyScope(const StateMachine& machine, TxId txid) : hooks_(detail::MachineHooks::of(machine)) {
    set(txid, number_of_this_thread());
    use_feature_version_on_this_thread(hooks_.feature_version);
  }
  ApplyScope(const ApplyScope&) = delete;
  ~ApplyScope() {
    set(TxId(), 0);
    use_feature_version_on_this_thread(UINT32_MAX);
  }

  // 0: the machine applies none now.
  static TxId txid_of(const StateMachine& machine) {
    return TxId{std::atomic_ref(detail::MachineHooks::of(machine).applying_txid).load()};
  }
  static bool is_on_this_thread(const StateMachine& machine) {
    return std::atomic_ref(detail::MachineHooks::of(machine).applying_thread) ==
           number_of_this_thread();
  }

 private:
  void set(TxId txid, std::uint64_t thread) {
    std::atomic_ref(hooks_.applying_txid).store(txid.value, std::memory_order_relaxed);
    std::atomic_ref(hooks_.applying_thread).store(thread, std::memory_order_relaxed);
  }

  detail::MachineHooks& hooks_;
};

}  // namespace varve
