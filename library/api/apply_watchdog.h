// Logs the txid at which apply() hangs. The loop cannot do that, so this has a thread of its own.
#pragma once

#include <thread>

#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/state_machine.h"

namespace varve {

// The machine must outlive the thread. `log` must allow a second thread.
Result<std::jthread> start_apply_watchdog(const StateMachine& machine, LogSink log);

}  // namespace varve
