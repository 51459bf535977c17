// Finds out whether a store can lose what it has acknowledged (rule S27 of
// docs/internals/store-protocol.md). It races creates, and reads what the server announces. Of a
// directory it reads the options of the mount.
//
// Owns:    the races in the background, and their objects in the folder "probe".
// Threads: the event loop's.
// Errors:  the store's.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "store/store.h"

namespace varve {

class StoreFitness {
 public:
  StoreFitness(Seams seams, StoreAddress address) : seams_(seams), address_(std::move(address)) {}
  ~StoreFitness() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(StoreFitness);

  // Afterwards problems() has what could be found. Races that have ended earlier count, so a later
  // call returns at once.
  Task<Result<void>> examine();
  // Call before a write that relies on the store. kRefused: the store has a problem.
  Task<Result<void>> require();
  // For a store that is in use: examines it, races now and then, and logs each new problem.
  void watch();
  // A race has ended, or the mount is known. Before that, empty problems() say nothing.
  bool is_checked() const { return is_checked_; }
  // One line each, with the address. A race with two winners stays for good.
  std::vector<std::string> problems() const;
  // As require(), but only by what is known so far.
  Result<void> verdict() const;

 private:
  Task<Result<void>> open();
  // One kernel or file server decides each name there, so no race is needed.
  bool is_directory() const { return address_.scheme == "file"; }
  bool is_examined() const;
  Task<Result<void>> read_mount();
  Task<Result<void>> race();
  Task<void> watch_on();

  Seams seams_;
  const StoreAddress address_;
  kj::Own<AsyncStore> store_;  // null until it is open
  MountEntry mount_;           // of a directory
  unsigned decided_ = 0;       // races
  Turns examining_;
  bool had_two_winners_ = false;
  bool is_checked_ = false;
  bool watches_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
