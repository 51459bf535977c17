// `varve recover`: prints a plan for a journal that does not start, asks, and carries it out. See
// docs/operating/repair.md.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "journal/backup/restore/repair_plan.h"
#include "tools/view/journal_console.h"

namespace varve {

struct RecoverOptions {
  std::string place;
  std::string images;             // an absolute path; empty: see find_folders()
  std::vector<std::string> from;  // other copies
  RecoveryChoices choices;
  bool dry_run = false;
  bool yes = false;
  std::string by;                      // user@host
  std::function<std::string()> typed;  // waits for a line of the operator
  // Fails when this user must not write into the journal's directory. May be empty.
  std::function<Result<void>(const std::string& home)> check_user;
};

// kRefused: there is something to do, and the operator has not confirmed it.
Task<Result<void>> recover_journal(JournalConsole& console, RecoverOptions options);

}  // namespace varve
