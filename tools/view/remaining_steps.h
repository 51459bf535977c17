// What an operator must still do after a restore or a move, in a safe order.
// docs/operating/backup.md and docs/operating/members.md have the same steps.
#pragma once

#include <string>

#include "journal/admin/work_watcher.h"

namespace varve {

// The addresses are as the operator has typed them. `images`: the value of --images, or empty.
void print_steps_after_restore(WorkWatcher& out, const std::string& journal,
                               const std::string& images);
void print_steps_after_move(WorkWatcher& out, const std::string& from, const std::string& to);

}  // namespace varve
