// Decides what a recovery or a restore writes, and what it sets aside. No I/O.
//
// Invariant: within one lineage a committed txid has one content. So a plan either keeps the bytes
// of all frames, or it seals all of them anew under another identity.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "journal/backup/move/journal_target.h"
#include "journal/backup/restore/chain_search.h"

namespace varve {

// Points into the inventory.
struct RepairPlan {
  LogChain chain;
  JournalFolders target;
  SlotState slots;  // all but the mark, which is the end of what is written
  // The only member of a new lineage or namespace. nullopt: frames keep their bytes.
  std::optional<Member> founder;
  // The log ends with an EpochStart of slots.promised.
  bool takes_epoch = false;
  bool one_of_several = false;
  // Another run writes the same frames, so it can finish a move that this run has begun.
  bool repeatable = false;
  TxId committed;  // segments up to here are finalized

  std::set<const FrameRun*> kept;         // their files stay as they are
  std::vector<const FoundImage*> images;  // are copied
  std::vector<FilePath> aside;
  // Frames behind the chain's end were written, at least up to this txid.
  std::optional<TxId> lost_upto;
  std::uint64_t number = 1;  // of the audit record
  bool needed = true;        // false: nothing is wrong

  // The configuration as the written log has it.
  Configuration adapted(Configuration configuration) const;
  std::string adapted(const std::string& configuration) const;
};

// Tells the operator which epochs follow.
std::string note_on_epochs(const RepairPlan& plan);

struct RecoveryChoices {
  bool skip_lost = false;
  bool new_lineage = false;
  std::string address;  // of the node in its new lineage; empty: the one that it had
  Epoch epoch_above{};
};

Result<RepairPlan> plan_recovery(const Inventory& all, const RecoveryChoices& choices,
                                 Random& random, std::uint64_t wall_us);

struct RestoreTarget {
  JournalFolders folders;
  std::optional<Vacancy> beyond;  // the journal moves on from the folders, to nodes or a store
  Epoch epoch_above{};
};

// Without `to` it refuses a backup that has lost transactions, or may have.
Result<RepairPlan> plan_restore(const Inventory& all, const RestoreTarget& target,
                                std::optional<TxId> to, Random& random, std::uint64_t wall_us);

}  // namespace varve
