// The directory of a journal that several processes share: VERSION, the epochs, and one
// sub-directory for the log of each epoch.
//
// Owns:    handles of the directory and of "epochs".
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <string>
#include <string_view>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/version_file.h"
#include "journal/shared/shared_epochs.h"

namespace varve {

// Other processes write, rename and purge files while we read, so a good file may look damaged or
// missing for a moment. We look this many times before we report it.
inline constexpr int kSharedLooks = 10;
inline constexpr std::chrono::milliseconds kSharedPause{20};

// The text of VERSION until a move into a shared directory has ended.
inline constexpr std::string_view kUnfinishedMove =
    "an unfinished move: run `varve journal format --from` again\n";

// The store with the images of a shared directory.
inline std::string shared_store_path(const std::string& home, std::uint64_t lineage) {
  return home + "/store_" + std::to_string(lineage);
}

// Whether such a step of another process can be the cause of an error.
bool deserves_another_look(const Error& error);

class SharedDirectory {
 public:
  // Makes the directory (its parent must exist) and decides its namespace when it is new.
  // kRefused: it is new, and its mount is unfit.
  static Task<Result<kj::Own<SharedDirectory>>> open(Seams seams, std::string path);
  // For readers: makes nothing. kNotFound: no shared journal is there.
  static Task<Result<kj::Own<SharedDirectory>>> open_existing(Seams seams, std::string path);
  SharedDirectory(Seams seams, kj::Own<Directory> home, kj::Own<SharedEpochs> epochs,
                  VersionFile version);

  const std::string& path() const { return home_->path(); }
  kj::Promise<std::optional<MountEntry>> mount() { return home_->mount(); }
  Seams seams() const { return seams_; }
  Uuid namespace_id() const { return version_.namespace_id; }
  std::uint64_t lineage() const { return version_.lineage; }
  Uuid disk_id() const { return version_.disk_id; }
  // The configuration of the whole journal: one voter, the directory. It never changes until the
  // journal leaves the directory; then the log ends with another configuration.
  const std::string& configuration() const { return configuration_; }
  // The position before the first transaction.
  LogPosition origin() const;
  SharedEpochs& epochs() { return *epochs_; }

  // The directory with the log of an epoch. kNotFound: the epoch has none.
  kj::Promise<Result<kj::Own<Directory>>> open_log(Epoch epoch);
  kj::Promise<Result<kj::Own<Directory>>> create_log(Epoch epoch);

 private:
  std::string log_path(Epoch epoch) const { return path() + "/epoch_" + epoch_name(epoch); }

  Seams seams_;
  kj::Own<Directory> home_;
  kj::Own<SharedEpochs> epochs_;
  VersionFile version_;
  std::string configuration_;
};

}  // namespace varve
