// Whether a log in a directory is a journal of its own, or a copy of one that lives elsewhere.
#pragma once

#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "editlog/log/local_log.h"

namespace varve {

// `configuration`: encoded. One that cannot be read names no disk.
bool names_disk(const std::string& configuration, Uuid disk);

// For a log whose configuration does not name its disk. True: a move or a restore is filling it.
// These promise an epoch before their first frame, which `journal fetch` and `backup` never do.
inline bool is_unfinished_move(bool is_removed, bool is_empty, Epoch promised) {
  return !is_removed && (is_empty || promised.value > 0);
}

// These go by the newest configuration in the log.
bool names_own_disk(const LocalLog& log);
bool is_unfinished_move(const LocalLog& log);
// The members are these, and no others.
bool names_all(const LocalLog& log, const std::vector<Member>& members);
bool lives_at(const LocalLog& log, const std::vector<std::string>& addresses);
// For texts like "it lives ...": "on HOST:PORT (voter), ..." or "in a directory".
std::string home_text(const std::string& configuration);

}  // namespace varve
