// The door to a journal of any kind. The engine, the viewers, backup and the admin commands go
// through it. They ask what a kind can do, and never which kind it is.
//
// A new kind is a class with this interface, a row in the table of journal_kind.cc, and its scheme
// in the parser of addresses. It needs its ends of a move in backup/move/journal_ends.cc, and a
// fixture in tests/ha/journal_kinds_test.cc.
//
// Owns:    nothing: a kind has no state.
// Threads: the event loop's; the table and the traits: any.
// Errors:  kInvalidArgument for what a kind cannot do.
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
  bool has_nodes = false;      // journal nodes keep it: it is formatted, and has members
  bool elects = false;         // replicas meet there, so it knows which one leads
  bool far_away = false;       // a commit takes a round trip to other machines
};

struct Fenced {
  Epoch epoch;              // no writer of an older one goes on
  Epoch highest;            // the highest that was taken before
  LogPosition end;          // everything that was ever acknowledged is at or below it
  std::string_view effect;  // why the older writers stop, for people
};

// What a check of every byte has found in one copy of a log.
struct VerifiedCopy {
  std::string place;  // a directory, a node or a store
  LogVerification log;
  std::optional<Error> unreadable;  // why the frames of a copy without files end early
};

struct VerifiedJournal {
  std::vector<VerifiedCopy> copies;
  std::vector<std::string> missing;  // a line for each node that gave no copy
};

struct KindStatus;  // see kind_status.h

class JournalKind {
 public:
  virtual KindTraits traits() const = 0;

  // For an engine, whose own images are in the folder `images`. The options outlive the task. A
  // journal without nodes is made when it does not exist, unless the options forbid that. kForeign:
  // the engine has used another journal, as `before` or else that folder says. kBusy: a move or a
  // restore to this address is not finished.
  Task<Result<OpenedJournal>> open(Seams seams, JournalUrl url, const Options& options,
                                   std::string images,
                                   std::optional<UsedJournal> before = std::nullopt) const;
  // Makes a journal without nodes. A lease of 0 is the usual one. kExists: there is a journal.
  virtual Task<Result<void>> format(Seams seams, JournalUrl url,
                                    std::chrono::milliseconds lease) const;
  // Ends the reign of the writer, and begins none. `name` and `host` say who does it.
  virtual Task<Result<Fenced>> fence(Seams seams, JournalUrl url, std::string name,
                                     std::string host) const = 0;

  // --- These take no lock and change nothing. The writer goes on meanwhile. ---
  // The journal's identity, its start, and its frames up to what is committed now. kNotFound, also
  // from a reader: the writer may have purged meanwhile; ask a PurgeRace (journal/cursor.h).
  virtual Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                        WorkWatcher& watcher) const = 0;
  virtual Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                               FollowFrom from) const = 0;
  // For the viewers: the segments, whatever is committed, and the images.
  virtual Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const = 0;
  virtual Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const = 0;
  virtual Task<KindStatus> status(Seams seams, JournalUrl url) const = 0;
  // Checks every byte of each copy of the log. `progress` hears of whole paths and addresses.
  virtual Task<Result<VerifiedJournal>> verify(Seams seams, JournalUrl url,
                                               VerifyProgress progress) const;
  // The same for a kind that has files, and so only one copy.
  virtual Task<Result<LogVerification>> verify_files(Seams seams, JournalUrl url,
                                                     VerifyProgress progress) const;

 protected:
  ~JournalKind() = default;

 private:
  // Opens the journal that is there. kNotFound: none is, and Options::create_if_missing is off.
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
// For a replica, which opens its journal anew for each role. It keeps to the first journal, also
// when the folder `images` is deleted. The options outlive it.
JournalOpener journal_opener(Seams seams, JournalUrl url, const Options& options,
                             std::string images);

// What the options of an engine mean for its journal.
LocalLogOptions log_options(const Options& options);
RollPolicy roll_policy(const Options& options);
QuorumOptions quorum_options(const Options& options);

// For the table and the kinds only.
const JournalKind& file_kind();
const JournalKind& shared_kind();
const JournalKind& quorum_kind();
const JournalKind& stored_kind();
Error unfinished_at(const std::string& place);
Task<Result<kj::Own<ImageDirectory>>> open_own_images(Seams seams, std::string path,
                                                      Uuid namespace_id);

}  // namespace varve
