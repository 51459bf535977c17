// All that is left of a journal, in its own directory and in other copies. Taking the inventory
// reads every byte and changes nothing. Memory grows with the number of files and damaged places.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "editlog/verify/located_findings.h"
#include "journal/admin/work_watcher.h"
#include "journal/backup/restore/found_image.h"
#include "journal/backup/restore/frame_run.h"

namespace varve {

struct Inventory {
  JournalFolders folders;
  SmallFiles small;
  LineageId id;
  std::vector<FilePath> files;  // the own ones in the home, among the images and among the epochs
  std::vector<LocatedFinding> damage;  // what `varve log verify` finds
  TxId verified_end;

  std::vector<FrameRun> runs;  // the own ones first
  std::vector<FoundImage> images;
  ControlFacts facts;
  std::vector<std::shared_ptr<void>> connections;  // to the quorums that runs point to

  // Of all own files together; see SegmentRemains.
  std::vector<LogPosition> traces;
  TxId named;
  std::set<TxId> idle;
  bool open_end = false;
  bool end_is_named = false;  // `named` tells where the log ended, in the place of a mark
  // All frames are committed. So the txid alone says which of two is the later one.
  bool committed_only = false;

  bool is_later(const LogPosition& a, const LogPosition& b) const {
    return committed_only ? a.txid > b.txid : varve::is_later(a, b);
  }

  // nullptr: they are lost, or the journal is a shared one.
  const SlotState* slots() const {
    const auto found = small.slots.find(folders.home);
    return found == small.slots.end() ? nullptr : &found->second;
  }
};

// `others` are the addresses of other copies, as typed.
// Errors: kNotFound: no journal is there; kForeign: another copy is of another journal.
Task<Result<Inventory>> take_inventory(WorkContext& context, JournalFolders folders,
                                       std::vector<std::string> others);

// Adds the logs and the images that a backup in a directory keeps in folders of an old layout,
// beside its newest log. Returns false if there are none. Call find_stops() afterwards.
Task<Result<bool>> add_earlier_files(WorkContext& context, JournalUrl backup, Inventory& all);

// Gives the runs a stop at each frame that something refers to, and one at or below `also`.
Task<Result<void>> find_stops(WorkContext& context, Inventory& all, TxId also);

}  // namespace varve
