// The files that one command makes or replaces. Until keep() no old file changes, and the new ones
// are removed again when the object ends.
//
// Durable: everything, when keep() returns.
// Killed:  a new folder is unfinished until the last step of keep(), and the next command makes it
//          again. Each other file is whole, or missing.
#pragma once

#include <sys/types.h>

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/path.h"
#include "varve/error.h"

namespace varve {

// A regular file may have any size: issued.pem grows with the fleet and with each renewal.
Result<std::string> contents_of(const Path& path);
Result<void> sync_folder_of(const Path& path);
// Where the links of `path` lead. The file may be missing.
Result<Path> target_of(const Path& path);
// A command was killed while it made this folder. An empty one counts too.
bool is_unfinished_folder(const Path& path);

class Drafts {
 public:
  enum class Old : bool { kDropped, kKept };  // kKept: as NAME.1, NAME.2 and so on

  Drafts() = default;
  Drafts(const Drafts&) = delete;
  Drafts& operator=(const Drafts&) = delete;
  ~Drafts();

  // Both fail when the name exists, but for an unfinished folder. Only the owner has access.
  // `depth`: 1 when this command makes folders in it too.
  Result<void> folder(const Path& path, int depth = 0);
  Result<void> file(const Path& path, std::string_view text);

  // The new file has the owner, the group and the mode of the old one, and a link stays a link. A
  // process that looks at it finds a whole file at each moment.
  Result<void> replacement(const Path& path, std::string_view text, Old old = Old::kDropped);

  std::vector<Path> replaced() const;  // by keep()
  // Replaces in the order of the calls. Returns the new files and then the replaced ones. After a
  // failure some may be replaced.
  Result<std::vector<std::string>> keep();

 private:
  struct Replacement {
    Path named;
    Path target;  // where its links lead
    Path draft;
    Old old;
  };

  Result<void> write(const Path& path, std::string_view text, const Path& original);
  // After some hundred syncs, keep() syncs whole file systems instead. False: sync it now.
  bool defers_sync_of(const Path& folder);
  Result<void> sync_name(const Path& path);
  Result<void> sync_deferred();

  std::vector<Path> made_;
  unsigned syncs_ = 0;
  std::map<dev_t, Path> deferred_;
  std::set<Path> folders_;  // that have the mark of an unfinished one
  std::vector<std::string> files_;
  std::vector<Replacement> replacements_;
};

}  // namespace varve
