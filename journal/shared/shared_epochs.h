// The epochs of a journal in a shared directory. Each has a file in the directory "epochs", named
// by 19 digits, which the process that takes the epoch creates exclusively. The file's existence
// fences the writers of all lower epochs; what it holds does not matter for that.
//
// Owns:    the directory handle.
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "journal/shared/shared_epoch_file.h"
#include "journal/shared/shared_epoch_record.h"

namespace varve {

std::string epoch_name(Epoch epoch);
std::optional<Epoch> parse_epoch_name(std::string_view name);

class SharedEpochs {
 public:
  explicit SharedEpochs(kj::Own<Directory> directory) : directory_(kj::mv(directory)) {}

  // All epochs, ascending. Reads the directory anew each time.
  Task<Result<std::vector<Epoch>>> list();
  // The highest epoch if it is above `epoch`, which the caller has taken. An error when there is
  // none and the file of `epoch` is gone.
  Task<Result<std::optional<Epoch>>> newer_than(Epoch epoch);
  // Takes an epoch: when it resolves, the file exists durably, and no other process can take that
  // number. kExists: another process has taken it.
  Task<Result<kj::Own<SharedEpochFile>>> claim(Epoch epoch);
  // nullopt when neither slot is valid (its writer died before it had written one, or the file is
  // damaged) or the file is gone. Errors: kIo, kNewerLayout.
  Task<Result<std::optional<SharedEpochRecord>>> read(Epoch epoch);
  // The records of all epochs that read() finds, ascending.
  Task<Result<std::vector<SharedEpochRecord>>> read_all();
  Task<Result<void>> remove(Epoch epoch);

 private:
  // kNotFound: the epoch has no file.
  Task<Result<void>> find(Epoch epoch);

  kj::Own<Directory> directory_;
};

}  // namespace varve
