// The list of a journal's continuous backups, which the journal keeps beside its log. An entry does
// the job of a replication slot in PostgreSQL: it says how far a backup has copied the log, so that
// no purge overtakes that backup. It also carries the request for a round to the backup's process.
// The rules are R130 to R134 of docs/internals/backup-protocol.md.
//
// Several processes write an entry without a lock, so one write may undo another. That is safe: an
// older entry only keeps more log, and each process writes again when it finds its change missing.
//
// Threads: the event loop's.
// Durable: a new entry. A power loss may take back a later change, or leave the entry blank.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async_store.h"
#include "base/seams.h"
#include "base/task.h"
#include "varve/types.h"

namespace varve {

inline constexpr const char* kBackupsFolder = "backups";
// All replicas share one entry, because they take turns at one backup.
inline constexpr std::string_view kReplicasBackup = "replicas";
inline constexpr std::size_t kBackupEntriesMax = 64;

struct BackupEntry {
  enum class Request : std::uint8_t { kNone, kPurge, kClose };

  std::string key;                   // kReplicasBackup, or from follower_key()
  std::uint64_t version = 0;         // rises with each write
  std::string target{};              // the backup's address; empty: the entry was corrupt
  std::string host{};                // of `varve backup --follow`
  Uuid backup_id{};                  // nil: no round has opened the backup
  TxId txid{};                       // the backup needs no frame up to here any more
  Request request = Request::kNone;  // the reason why a round is wanted now
  bool is_copying = false;           // a round has begun, or was running, since that request
  bool is_forgotten = false;         // the entry stays, so that no node brings an older one back
  std::chrono::seconds waited{0};    // by purges, since `txid` last rose

  bool operator==(const BackupEntry&) const = default;
};
using BackupEntries = std::vector<BackupEntry>;

std::string follower_key(const std::string& host, const std::string& target);
// The address that an operator would type for this backup.
std::string target_of(const BackupEntry& entry);
// For people: "the backup TARGET of HOST".
std::string title_of(const BackupEntry& entry);

std::string encode_backup_entries(const BackupEntries& entries);
// nullopt: the text is corrupt.
std::optional<BackupEntries> decode_backup_entries(std::string_view text);
// Adds `entry`, or replaces an older entry of its key. Returns true if `entries` has changed.
bool merge_backup_entry(BackupEntries& entries, const BackupEntry& entry);

class BackupRegistry {
 public:
  virtual ~BackupRegistry() noexcept(false) = default;

  // Includes the forgotten entries.
  virtual Task<Result<BackupEntries>> all() = 0;
  // nullopt: the key has no entry.
  virtual Task<Result<std::optional<BackupEntry>>> find(std::string key);
  // Writes the entry as it is. kNotFound: no journal is there.
  virtual Task<Result<void>> store(BackupEntry entry) = 0;

  // Writes the next version of an entry that the caller has read and changed.
  Task<Result<void>> update(BackupEntry entry);
};

// The registry in the folder kBackupsFolder of a store or a directory.
kj::Own<BackupRegistry> registry_in_store(Seams seams, StoreAddress address);
// The same for an open store, which must outlive the registry.
kj::Own<BackupRegistry> registry_in_store(Seams seams, AsyncStore& store);

}  // namespace varve
