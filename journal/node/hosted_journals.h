// The journals of one node. Each has a directory of its own below the node's root.
//
// Owns:    the root with its lock, and every copy.
// Threads: the event loop's.
// Errors:  a journal that cannot be opened does not keep the others from being served. It is tried
//          again.
// Disks:   a disk call that hangs holds up its own journal only. A journal that has the node to
//          itself writes on the event loop, because a hand-over to another thread costs as much as
//          a sync.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/disk.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "journal/node/copy/copy_options.h"
#include "journal/node/hosted_journal.h"
#include "journal/node/node_options.h"
#include "journal/wire/wire.h"

namespace varve {

// Tests a node's disk. A request for the node's health starts a durable write to the file ".probe"
// (R99). An idle journal makes no disk calls, so nothing else would show that its disk hangs, is
// read-only or fails. The probe runs in the background, and callers read its last results.
//
// Owns:    the one probe in flight.
// Durable: nothing. A probe removes its file, and reuses a file that a crash has left behind.
class DiskProbe {
 public:
  // The default minimum time between two writes, which limits the cost of a caller that polls.
  static constexpr std::chrono::seconds kPause{2};
  // A status request waits at most this long for the probe's new results.
  static constexpr std::chrono::milliseconds kQuickAnswer{100};

  // `clock` and `root` must outlive the probe.
  DiskProbe(Clock& clock, Directory& root) : clock_(clock), root_(root), written_at_(clock.now()) {}

  // Begins to measure the free space.
  void measure();
  // Begins a durable write and a measurement, unless a write was requested within the last `pause`.
  void write(std::chrono::nanoseconds pause = kPause);
  // Resolves when no measurement or write is running, or after `timeout`.
  kj::Promise<void> when_done(std::chrono::nanoseconds timeout);
  // Cancels the running probe. No probe starts afterwards.
  void stop();

  std::uint64_t free_bytes() const { return free_bytes_; }
  // Why the last write failed. Empty: no write was made yet, or the last one succeeded.
  const std::string& problem() const { return problem_; }

 private:
  Task<void> run();
  Task<Result<void>> write_file();

  Clock& clock_;
  Directory& root_;
  std::chrono::nanoseconds written_at_;  // when the last write was asked for
  bool write_is_due_ = false;
  bool is_running_ = false;
  bool is_stopped_ = false;
  std::uint64_t free_bytes_ = 0;
  std::string problem_;
  Signal done_;
  Tasks tasks_;  // destroyed first
};

class HostedJournals {
 public:
  // `options` outlive this object.
  HostedJournals(Seams seams, const NodeOptions& options, Uuid boot, kj::Own<Directory> root,
                 kj::Own<DirectoryLock> lock);
  ~HostedJournals() noexcept(false);
  KJ_DISALLOW_COPY(HostedJournals);

  // Opens every journal that is there.
  Task<Result<void>> open_all();
  // From now on journals that could not be opened are tried again.
  void keep_trying();

  // By name. Only remove() takes a journal out of this map.
  std::map<std::string, HostedJournal>& all() { return journals_; }
  // Null: no journal of that name is open.
  HostedJournal* find(const std::string& name);
  // The journal that a connection asks for. Errors: kNotFound; kForeign: the journal has that name,
  // and another namespace or lineage; kIo: it cannot be opened.
  Result<HostedJournal*> find(const wire::Open& open);
  std::vector<std::string> names() const;
  // Journals that are here and cannot be opened, with the reason.
  const std::map<std::string, std::string>& unopened() const { return unopened_; }

  // Makes a new journal and opens it (protocol R29). The same request again finishes an interrupted
  // one, and changes nothing when the journal is made. kExists: there is another one.
  Task<Result<void>> format(std::string name, wire::FormatRequest request);

  // Removes the copy with this disk id and its files, if its journal is closed or has moved (R47).
  // `end_connections` must break each connection for which is_leaving() is true. After a crash the
  // next start finishes the removal. Errors: kNotFound; kRefused: the journal is not closed.
  Task<Result<void>> remove(Uuid disk, std::function<void()> end_connections);
  bool is_leaving(const std::string& name) const { return leaving_.contains(name); }
  // Counts the connections that name a journal, because their sessions refer to that journal.
  void add_connection(const std::string& name) { ++connections_[name]; }
  void drop_connection(const std::string& name);

  // Of the disk that holds them all.
  DiskProbe& disk() { return disk_; }

  // Closes every copy, and releases the lock. The first error of them all.
  Task<Result<void>> close();

 private:
  Task<void> open(std::string name);
  Task<void> open_again();
  Task<Result<void>> remove_in_turn(Uuid disk, std::function<void()> end_connections);
  Task<Result<void>> remove_files(std::string name);
  void note_unopened(const std::string& name, const Error& why);
  std::string path_of(const std::string& name) const { return options_.directory + "/" + name; }
  CopyOptions copy_options(const std::string& name) const;

  Seams seams_;
  const NodeOptions& options_;
  const Uuid boot_;
  kj::Own<Directory> root_;
  kj::Own<DirectoryLock> lock_;
  DiskProbe disk_{seams_.clock, *root_};
  std::map<std::string, HostedJournal> journals_;
  std::map<std::string, HostedJournal> leaving_;  // until their connections have ended
  std::map<std::string, unsigned> connections_;
  std::map<std::string, std::string> unopened_;  // name -> reason
  Turns format_turns_;                           // of opening, making and removing journals
  Tasks tasks_;                                  // destroyed first
};

}  // namespace varve
