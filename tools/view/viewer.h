// One run of a viewer: its seams, its options, its output, and the exit status so far.
// Threads: the event loop's.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <thread>

#include "base/seams.h"
#include "base/text/output.h"
#include "tools/console/exit_status.h"
#include "tools/view/view_options.h"
#include "tools/view/wait_notice.h"

namespace varve {

class Viewer {
 public:
  Viewer(Seams seams, const ViewOptions& options, StandardOutput& out, StandardOutput& problems)
      : seams_(seams), options_(options), out_(out), problems_(problems) {}

  Seams seams() const { return seams_; }
  const ViewOptions& options() const { return options_; }
  TextSink& out() { return *sink_; }
  // From now on out() is this sink, which passes its text on to the output.
  void print_through(TextSink& sink) { sink_ = &sink; }
  // Shows the written text at once.
  void flush() { out_.flush(); }
  // True when the reader of the output has gone: stop.
  bool done() const { return out_.closed(); }

  // Prints one line about a failure or damage, and sets the exit status.
  void problem(const Error& error) { problem(error.text()); }
  void problem(std::string_view text);
  // Prints one line of information, which is no failure.
  void note(std::string_view text);
  void note_once(const std::string& text) {
    if (noted_.insert(text).second) note(text);
  }
  // Shows the progress of long work in a line that is rewritten in place. Prints nothing when
  // standard error is not a terminal. An empty text removes the line.
  void progress(std::string_view text);

  // From now on a long time without output gets a note. A command that follows a journal, or asks
  // the user, ends that.
  void note_long_waits() {
    wait_notice_ = std::make_shared<std::jthread>(tell_of_long_waits(out_, problems_));
  }
  void expect_silence() { wait_notice_.reset(); }

  int exit_status() const { return failed_ ? kExitFailed : kExitFine; }

 private:
  void say(std::string_view text);

  Seams seams_;
  const ViewOptions& options_;
  StandardOutput& out_;
  StandardOutput& problems_;
  TextSink* sink_ = &out_;
  std::set<std::string> noted_;
  bool failed_ = false;
  bool shows_progress_ = false;
  std::shared_ptr<std::jthread> wait_notice_;  // shared, because commands copy a Viewer
};

}  // namespace varve
