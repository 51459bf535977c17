// Writes and removes the objects of the folder "replicas" in a directory, also when the disk has no
// free byte. An operator needs the heartbeats and `varve ha checkpoint` most at that time.
//
// A write that needs no new block overwrites the object's file in place. A new object takes a spare
// file, which a replica has preallocated earlier, and a removed object becomes a spare file again.
// A reader may see a torn object during a write in place, and ignores it because of its digest.
//
// Threads: the event loop's. One write at a time.
// Durable: no write is synced.
// Errors:  those of the disk; kNoSpace if the disk is full and no spare file is left.
#pragma once

#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "store/store.h"

namespace varve {

class HeartbeatFiles {
 public:
  // `store` is the directory store of the journal's directory, and must outlive this object.
  // `has_one_process`: the directory's lock admits only one replica.
  HeartbeatFiles(Seams seams, AsyncStore& store, bool has_one_process);

  // `name` is the object's name in the store, and `text` is a sealed text.
  Task<Result<void>> overwrite(std::string name, std::string text);
  Task<Result<void>> remove(std::string name);

  // Set if the last write succeeded only without a new file, because the disk is full.
  const std::optional<Error>& lack_of_space() const { return lack_of_space_; }

 private:
  Task<Result<void>> write_locally(std::string name, std::string text);
  Task<Result<void>> write_shared(std::string name, std::string text);
  Task<Result<void>> write_without_space(std::string name, std::string text);
  Task<Result<void>> write_to_spare(Directory& folder, std::string file, std::string text);
  Task<Result<void>> clear_folder();
  Task<Result<void>> make_spares();

  Seams seams_;
  AsyncStore& store_;
  const std::string folder_path_;
  const bool has_one_process_;
  bool has_cleared_folder_ = false;
  bool has_spares_ = false;
  std::optional<Error> lack_of_space_;
};

}  // namespace varve
