// The path under which the next start will look for a directory and its files.
//
// Threads: any, several at once. Every call blocks.
#pragma once

#include <mutex>
#include <shared_mutex>
#include <string>

#include "base/open_names.h"

namespace varve {

class PosixPlace {
 public:
  // A later change of the working directory does not change the place.
  explicit PosixPlace(const std::string& path);

  OpenNames& names() { return names_; }
  // To be held from before a rename or a removal until names() knows of it.
  std::shared_lock<std::shared_mutex> changing() { return std::shared_lock(changes_); }
  // Empty: the directory's handle has removed the file.
  std::string path_of(const OpenNames::Entry& entry) const;

  // These fail when the path does not lead to what is open as `fd`.
  Result<void> verify_directory(int fd) const;
  Result<void> verify_file(int fd, const OpenNames::Entry& entry);

 private:
  std::string path_;  // absolute
  OpenNames names_;
  std::shared_mutex changes_;
};

}  // namespace varve
