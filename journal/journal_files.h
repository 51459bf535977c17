// Which files belong to a journal, and their removal. Only names decide, by the tables of
// docs/internals/formats.md. All other files stay, also those that a repair has set aside.
//
// Threads: the event loop's.
// Durable: a removal first replaces VERSION with kRemovalMark and removes the slots, so that no
//          release opens the rest as a shorter log. It removes VERSION last, except in a shared
//          directory. After a crash the same call finishes the work.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"

namespace varve {

enum class FilesOf : std::uint8_t {
  kDirectory,  // file://; a folder "images" in there belongs to a replica
  kShared,     // without VERSION and the folder "epochs", which keep a frozen leader out
  kNodesCopy,
  kStore,
};

// `path` is relative to the journal's directory or store.
bool is_file_of_journal(FilesOf place, const std::string& path);

// All paths are relative to the journal's directory.
struct JournalFiles {
  std::vector<std::string> own;
  std::vector<std::string> others;
};
Task<Result<JournalFiles>> list_journal_files(Disk& disk, std::string home, FilesOf place);

Task<bool> has_removal_mark(Disk& disk, std::string home);
// The folders stay, because a Disk removes none. A node takes an empty folder for no journal.
// Precondition: the journal is closed. Errors: kLocked: a process uses the directory.
Task<Result<void>> remove_journal_files(Disk& disk, std::string home, FilesOf place);

}  // namespace varve
