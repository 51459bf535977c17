// Tells the people who look after a node that a peer was refused for want of a right. Many refusals
// do not fill the log.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/seams.h"
#include "journal/wire/wire.h"

namespace varve {

class RefusalLog {
 public:
  explicit RefusalLog(Seams seams) : seams_(seams) {}

  // Logs the refusal if it is kPermission and the last one was logged a second ago.
  void note(const wire::Refusal& refusal);
  // Logs that a second replica uses this name, at most once in a minute.
  void note_namesake(const std::string& journal, const std::string& name, const std::string& peer);

 private:
  Seams seams_;
  std::optional<std::chrono::nanoseconds> logged_;
  std::optional<std::chrono::nanoseconds> namesake_logged_;
};

}  // namespace varve
