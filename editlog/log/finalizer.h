// Finalizes segments in the background, oldest first, once they will not grow any more.
//
// Finalizing slows appends down for some tens of milliseconds. So a busy log puts it off, for a few
// segments at most.
//
// Threads: the event loop's.
// Errors:  final for the log (log_health.h).
#pragma once

#include <kj/async.h>

#include <optional>

#include "base/counted.h"
#include "base/disk.h"
#include "base/signal.h"
#include "base/task.h"
#include "editlog/log/log_contents.h"
#include "editlog/log/log_health.h"
#include "editlog/segment/background_pace.h"

namespace varve {

class Finalizer {
 public:
  Finalizer(Directory& directory, LogContents& contents, LogHealth& health, BackgroundPace& pace,
            std::size_t put_off_max)
      : directory_(directory),
        contents_(contents),
        health_(health),
        pace_(pace),
        put_off_max_(put_off_max) {}

  // To be called when something was committed, or the newest segment is a new one.
  void look();

  // As long as the result lives, no further segment is begun with. One may be under way.
  Counted pause() { return Counted(pauses_); }
  bool working() const { return working_; }
  // Resolves when working() ends; the work rests no more. Precondition: working().
  kj::Promise<void> when_done();
  // Resolves when no segment that ends at or below `upto` is being finalized, or put off.
  Task<void> when_past(TxId upto);

 private:
  LogSegment* next() const;
  bool may_put_off() const;
  Task<void> work();
  Urgency urgency() const;

  Directory& directory_;
  LogContents& contents_;
  LogHealth& health_;
  BackgroundPace& pace_;
  const std::size_t put_off_max_;  // segments
  TxId needed_;                    // no segment that ends at or below it is put off
  TxId at_;                        // the end of the segment that is being finalized, or put off
  Signal moved_;                   // at_ or working_ has changed
  bool awaited_ = false;
  bool putting_off_ = false;
  int pauses_ = 0;
  bool working_ = false;
  std::optional<kj::ForkedPromise<void>> work_;
};

}  // namespace varve
