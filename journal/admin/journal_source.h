// What a journal is copied from. If it was asked for, no other process writes to it while this
// object lives.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <optional>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/log/local_log.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"
#include "journal/quorum/quorum_journal.h"

namespace varve {

class JournalSource {
 public:
  virtual ~JournalSource() noexcept(false) {}

  virtual Uuid namespace_id() const = 0;
  virtual std::uint64_t lineage() const = 0;
  virtual const LogStart& start() const = 0;
  virtual LogPosition end() const = 0;      // everything up to here is committed
  virtual TxId highest_txid() const = 0;    // in the newest copy, committed or not
  virtual Epoch highest_epoch() const = 0;  // promised, or in the log
  virtual kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) = 0;
  // Learns what is committed now. False: it cannot; describe the journal again.
  virtual kj::Promise<Result<bool>> refresh() { return Result<bool>(false); }
  // The newest one. Only the sources that record_departure() changes know it.
  virtual Configuration configuration() const { return {}; }
  // Says that the journal has moved away, and where to. nullopt: it has not, or it cannot tell.
  virtual std::optional<Error> departure() const { return std::nullopt; }
  // Why another process may write to it by now; nullopt: none can.
  virtual std::optional<Error> lost() const = 0;
  // A quorum or a store notes where its journal goes, in a record behind end(). From then on
  // no resource manager writes there (protocol R47). A second call changes nothing.
  // Precondition: no other process can write to it.
  virtual kj::Promise<Result<void>> record_departure(std::string) { return Result<void>(); }
  // The log of a journal in a directory; nullptr for the others.
  virtual LocalLog* log() = 0;
};

// Tells the operator that this process has become the writer of the source.
std::string fenced_text(const JournalSource& source);

struct ReignFor {
  std::string name;
  std::string host;
};
// A quorum's journal, up to what is known to be committed. With `reign` this process becomes the
// writer first: then everything that was acknowledged is committed, and no other process writes
// while the journal is read.
Task<Result<kj::Own<JournalSource>>> open_quorum_source(Seams seams, JournalUrl url,
                                                        QuorumOptions options,
                                                        std::optional<ReignFor> reign,
                                                        WorkWatcher& watcher);

}  // namespace varve
