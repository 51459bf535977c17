// The files of an import. They have temporary names until all of them are written.
//
// Threads: the event loop's.
// Durable: publish() gives them their names in the order of their creation, and syncs the directory
//          after each. So a file that has its name is whole, and so are all files before it.
#pragma once

#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"

namespace varve {

class NewFiles {
 public:
  // The directory is empty, and outlives this.
  explicit NewFiles(Directory& directory) : directory_(directory) {}

  // The caller writes the file, syncs it, and calls name_last().
  kj::Promise<Result<kj::Own<File>>> create();
  void name_last(std::string name) { names_.back() = std::move(name); }
  // The same for a small file, in one step.
  Task<Result<void>> add(std::string name, std::string content);

  Task<Result<void>> publish();
  // Removes the files instead, as far as the disk allows.
  Task<void> discard();

 private:
  Directory& directory_;
  std::vector<std::string> names_;
};

// File::write() of one piece.
kj::Promise<Result<void>> write_piece(File& file, std::uint64_t offset, Bytes bytes);

}  // namespace varve
