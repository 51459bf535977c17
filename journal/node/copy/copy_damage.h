// What is known to be damaged in the log of one copy, and the ways to be rid of it (protocol R28).
//
// Threads: the event loop's.
// Durable: nothing. A log that is opened again finds its damage again.
#pragma once

#include <kj/memory.h>

#include <set>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/copy_images.h"
#include "journal/node/copy/node_status.h"
#include "journal/node/copy/reopening_log.h"

namespace varve {

class CopyDamage {
 public:
  // `log`, `images` and `counts` outlive this object.
  CopyDamage(Seams seams, std::string journal, ReopeningLog& log, CopyImages& images,
             CopyCounts& counts);
  KJ_DISALLOW_COPY(CopyDamage);

  // True when the newest segment is damaged below its end.
  bool has_hole() const;

  // An append or an order must know the frame at `txid`, and the frame cannot be read. New damage
  // is looked at by opening the log again; known damage is being mended. Damage that no member can
  // mend is given up when its frames may never have been committed.
  void meet(TxId txid);

  // A reader could not be given the frame at `txid`. CopyRepair looks at the whole segment later.
  void note_unreadable(TxId txid, const std::string& what);
  const std::set<TxId>& unreadable() const { return unreadable_; }
  void forget_unreadable(TxId txid) { unreadable_.erase(txid); }

  // See LocalLog::mend().
  Task<Result<void>> mend(TxId first, kj::Own<FrameReader> good);
  // The newest attempt to mend the damage that begins at `first` has failed. `none_has_it`: members
  // answered, and their log has no such frames.
  void note_unmended(TxId first, bool none_has_it);
  // Purges up to `upto`, and the damage that ends at `last` with it, as far as there is an image
  // (protocol R40). Precondition: another member's log begins at `upto`, or it has a later image.
  Task<Result<void>> purge(TxId last, TxId upto);
  // Gives up the hole that begins at `first`, with everything behind it. False: there is none.
  // Precondition: no member has those frames any more.
  bool give_up_hole(TxId first);

  // The log was opened again.
  void log_was_replaced() { unmendable_.clear(); }

 private:
  Seams seams_;
  const std::string journal_;
  ReopeningLog& log_;
  CopyImages& images_;
  CopyCounts& counts_;
  std::set<TxId> unmendable_;  // where damage begins that no member can mend
  std::set<TxId> unreadable_;
};

}  // namespace varve
