// The interface to a journal of any kind. kind_of() maps an address to a stateless JournalKind,
// which opens, formats, fences, reads and verifies the journal at that address. The engine, the
// viewers, the backup and the admin commands all use this interface. They ask traits() what a kind
// can do, and never test which kind it is.
//
// A new kind needs a class with this interface, a row in the table of journal_kind.cc, and its
// scheme in the address parser. It also needs a source and a target for moves in
// journal/backup/move/journal_ends.cc, and a fixture in tests/library/journal_kinds_test.cc.
//
// Owns:    nothing: a kind has no state.
// Threads: the event loop's. The table and the traits may be read from any thread.
// Errors:  kInvalidArgument for an operation that a kind does not support.
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "editlog/verify/log_verifier.h"
#include "journal/admin/journal_source.h"
#include "journal/journal_url.h"
#include "journal/open/opened_journal.h"
#include "journal/open/used_journal.h"
#include "journal/roll_policy.h"
#include "journal/view/found_log.h"
#include "varve/engine.h"

namespace varve {

struct KindTraits {
  bool has_files = false;      // the address has the path of a directory on this machine
  bool own_directory = false;  // that directory is one log, and its lock admits one process
  bool has_nodes = false;      // journal nodes keep the log, so it needs a format and has members
  bool elects = false;         // replicas elect their leader through the journal
  bool far_away = false;       // a commit takes a round trip to other machines
};

struct Fenced {
  Epoch epoch;              // no writer of an older epoch can commit any more
  Epoch highest;            // the highest epoch that was taken before
  LogPosition end;          // every acknowledged transaction is at or below this position
  std::string_view effect;  // why the older writers stop, for people
};

// What a check of every byte has found in one copy of a log.
struct VerifiedCopy {
  std::string place;  // a directory, a node or a store
  LogVerification log;
  std::optional<Error> unreadable;  // for a remote copy: why its frames end early
};

struct VerifiedJournal {
  std::vector<VerifiedCopy> copies;
  std::vector<std::string> missing;  // a line for each node that gave no copy
};

struct KindStatus;  // see journal/view/kind_status.h

class JournalKind {
 public:
  virtual KindTraits traits() const = 0;

  // Opens the journal for an engine whose own images are in the folder `images`. The options must
  // outlive the task. A missing journal without nodes is created, unless the options forbid that or
  // the engine has used a journal before.
  // Errors: kForeign: the engine has used another journal, according to `before` or else to that
  // folder; kBusy: a move or a restore to this address is not finished.
  Task<Result<OpenedJournal>> open(Seams seams, JournalUrl url, const Options& options,
                                   std::string images,
                                   std::optional<UsedJournal> before = std::nullopt) const;
  // Creates a journal without nodes. `lease` is the election timeout; 0 means the default.
  // Errors: kExists: a journal is there already.
  virtual Task<Result<void>> format(Seams seams, JournalUrl url,
                                    std::chrono::milliseconds lease) const;
  // Ends the current writer's term, and leaves the journal without a writer. `name` and `host`
  // identify the caller.
  virtual Task<Result<Fenced>> fence(Seams seams, JournalUrl url, std::string name,
                                     std::string host) const = 0;

  // --- These take no lock and change nothing, so the writer continues meanwhile. ---
  // Returns the journal's identity, its start, and its frames up to what is committed now. After
  // kNotFound, from this call or from a reader, ask a PurgeRace (journal/cursor.h) whether to
  // retry: the writer may have purged meanwhile.
  virtual Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                        WorkWatcher& watcher) const = 0;
  virtual Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                               FollowFrom from) const = 0;
  // These two are for the viewers. They find the segments, committed or not, and the images.
  virtual Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const = 0;
  virtual Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const = 0;
  virtual Task<KindStatus> status(Seams seams, JournalUrl url) const = 0;
  // Checks every byte of each copy of the log. `progress` is called with full paths and addresses.
  virtual Task<Result<VerifiedJournal>> verify(Seams seams, JournalUrl url,
                                               VerifyProgress progress) const;
  // As verify(), for a kind that has files, and therefore only one copy.
  virtual Task<Result<LogVerification>> verify_files(Seams seams, JournalUrl url,
                                                     VerifyProgress progress) const;

 protected:
  ~JournalKind() = default;

 private:
  // Opens whichever journal is at the address, without comparing it to the one used before.
  // Errors: kNotFound: there is no journal, and Options::create_if_missing is off.
  virtual Task<Result<OpenedJournal>> open_any(Seams seams, JournalUrl url, const Options& options,
                                               std::string images) const = 0;
};

struct KindRow {
  std::string_view scheme;
  JournalUrl::Kind parsed;
  const JournalKind& (*kind)();
};
std::span<const KindRow> journal_kinds();
const JournalKind& kind_of(const JournalUrl& url);
// Returns an opener for a replica, which reopens its journal for each role. The opener accepts only
// the journal that it opened first, even if the folder `images` is deleted meanwhile. The options
// must outlive the opener.
JournalOpener journal_opener(Seams seams, JournalUrl url, const Options& options,
                             std::string images);

// These derive the journal's options from the engine's.
LocalLogOptions log_options(const Options& options);
RollPolicy roll_policy(const Options& options);
QuorumOptions quorum_options(const Options& options);

// Only the table of kinds and the kinds themselves use these.
const JournalKind& file_kind();
const JournalKind& shared_kind();
const JournalKind& quorum_kind();
const JournalKind& stored_kind();
Error unfinished_at(const std::string& place);
Task<Result<kj::Own<ImageDirectory>>> open_own_images(Seams seams, std::string path,
                                                      Uuid namespace_id);

}  // namespace varve
