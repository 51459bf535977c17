// The operator, who runs the functions behind the commands of `varve` on a machine of its own.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/task.h"
#include "tests/simulation/simulate/stage.h"

namespace varve {
class JournalConsole;
}

namespace varve::sim {

using Command = std::function<Task<Result<void>>(JournalConsole&)>;

// Runs the command while faults strike, and often kills it half way. Up to two such runs are made.
// True: one has succeeded.
bool run_disturbed(Stage& stage, const std::string& name, const Command& command);

// Heals all, and runs the command until it succeeds or has failed too often.
Result<void> run_calmly(Stage& stage, const std::string& name, const Command& command);

// Both in turn. The command must succeed.
void insist(Stage& stage, const std::string& name, const Command& command);

void format_site(Stage& stage);

// For a command that prints its problems itself.
Task<Result<void>> by_exit_status(JournalConsole& console, Task<void> command);

// actions.cc
struct Restorable {
  std::string address;
  TxId promised;  // the restored journal must have all up to here
  std::optional<TxId> to;
  Epoch epoch_above{};
};
// Ends all programs, and goes on with a journal of that kind from that backup.
void restore_backup(Stage& stage, const Restorable& backup, const Kind& kind, bool disturbed);
// The same amid faults, to any kind.
void restore_anywhere(Stage& stage, const Restorable& backup);

}  // namespace varve::sim
