// The files that one command makes or replaces. Until keep() no old file changes, and the new ones
// are removed again when the object ends.
//
// Durable: everything, when keep() returns.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "varve/error.h"

namespace varve {

// At most 16 MiB.
Result<std::string> contents_of(const std::filesystem::path& path);
Result<void> sync_folder_of(const std::filesystem::path& path);

class Drafts {
 public:
  using Path = std::filesystem::path;
  enum class Old : bool { kDropped, kKept };  // kKept: as NAME.1, NAME.2 and so on

  Drafts() = default;
  Drafts(const Drafts&) = delete;
  Drafts& operator=(const Drafts&) = delete;
  ~Drafts();

  // Both fail when the name exists. Only the owner has access.
  Result<void> folder(const Path& path);
  Result<void> file(const Path& path, std::string_view text);

  // The new file has the owner, the group and the mode of the old one, and a link stays a link. A
  // process that looks at it finds a whole file at each moment.
  Result<void> replacement(const Path& path, std::string_view text, Old old = Old::kDropped);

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

  std::vector<Path> made_;
  std::vector<std::string> files_;
  std::vector<Replacement> replacements_;
};

}  // namespace varve
