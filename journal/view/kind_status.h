// What `varve journal status` shows of each kind of journal.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/journal_url.h"
#include "journal/quorum/status/replica_findings.h"
#include "journal/shared/shared_view.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_images.h"

namespace varve {

struct EpochRow {
  Epoch epoch;
  std::string_view state;
  TxId committed;              // as its writer announced; 0: nothing
  std::uint64_t segments = 0;  // the segments of the log that lie in this epoch's directory
  std::uint64_t bytes = 0;
};

struct SharedStatus {
  std::string path;
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  SharedView view;
  LogPosition committed;
  EpochStart writer;  // of the newest epoch; empty: not known
  std::vector<EpochRow> epochs;
};

struct StoredStatus {
  StoredVersion version;
  JournalStatus log;
  Epoch epoch;
  std::size_t reigns = 0;
  std::vector<StoredImage> images;
  std::optional<BackupNote> note;
  std::optional<BackupRule> rule;
  std::optional<Error> objection;
};

struct KindStatus {
  std::string journal;  // its address or path, for people
  // An error says why no writer could take over the journal now.
  std::variant<Error, ReplicaFindings, SharedStatus, StoredStatus> found;
};

// Only the implementations of JournalKind call these.
Task<KindStatus> status_of_shared(Seams seams, std::string path);
Task<KindStatus> status_of_stored(Seams seams, JournalUrl url);

}  // namespace varve
