// Who has led a journal since this node began, as far as it saw: each change of the writer, with
// the reason and the time without one.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "journal/node/copy/node_status.h"

namespace varve {

class ReignHistory {
 public:
  // The clock outlives it.
  explicit ReignHistory(Clock& clock) : clock_(clock) {}

  // The writer of this epoch has a connection. It may connect several times.
  void connect(Epoch epoch);
  // It stores transactions from now on.
  void begin(Epoch epoch, const std::string& writer);
  // It leads no more, since `ago`. Of several reasons the first one counts. `how` goes on after the
  // writer's name: "gave up the lead".
  void end(std::string_view how, std::chrono::nanoseconds ago = {});

  // The last ten, newest first.
  const std::vector<ReignStatus>& reigns() const { return reigns_; }

 private:
  struct End {
    std::string reason;
    std::chrono::nanoseconds at;
  };

  Clock& clock_;
  std::vector<ReignStatus> reigns_;
  std::optional<End> end_;  // of the newest; nullopt: it leads, as far as known
};

}  // namespace varve
