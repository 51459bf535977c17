// Who has led a journal since this node began, as far as it saw: each change of the writer, with
// the reason and the time without one.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "journal/node/copy/node_status.h"

namespace varve {

class ReignHistory {
 public:
  // The clock outlives it. `tell` gets a line for the log when a term ends, and when one begins.
  explicit ReignHistory(
      Clock& clock, std::function<void(const std::string&)> tell = [](const std::string&) {})
      : clock_(clock), tell_(std::move(tell)) {}

  // The writer of this epoch has a connection. It may connect several times.
  void connect(Epoch epoch);
  // It stores transactions from now on.
  void begin(Epoch epoch, const std::string& writer);
  // It leads no more, since `ago`. Of several reasons the first one counts. `how` goes on after the
  // writer's name: "was deposed while it led".
  void end(std::string_view how, std::chrono::nanoseconds ago = {});
  // Its last connection has ended. The writer may have died, or may have stepped down.
  void disconnect();
  // The writer of this epoch has said that it has stepped down. That explains a disconnect().
  void release(Epoch epoch);

  // The last ten, newest first.
  const std::vector<ReignStatus>& reigns() const { return reigns_; }

 private:
  struct End {
    std::string reason;
    std::chrono::nanoseconds at;
    bool is_guess = false;
  };

  Clock& clock_;
  const std::function<void(const std::string&)> tell_;
  std::vector<ReignStatus> reigns_;
  std::optional<End> end_;  // of the newest; nullopt: it leads, as far as known
};

}  // namespace varve
