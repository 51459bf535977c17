// Runs ServiceOptions::gauges as a query, and keeps its last result for the metrics.
//
// Threads: refresh() is one thread's, and text() any thread's.
// Errors:  after a failure the metrics lack the gauges. The program's own failure is logged once.
//          So is a wrong line, which is left out.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "library/query/query_inbox.h"
#include "varve/log_sink.h"
#include "varve/replica.h"

namespace varve {

class ProgramGauges {
 public:
  // Begins a run, unless one is under way, or the last one was slow and has just ended.
  void refresh(QueryInbox& queries, const std::function<std::string(const StateView&)>& gauges,
               const LogSink& log);
  std::string text() const;

 private:
  struct Last {
    std::atomic<bool> lacks_lines = false;
    std::mutex mutex;  // for all below
    std::string text;
    std::string refusal;
    std::chrono::steady_clock::time_point due;
  };
  const std::shared_ptr<Last> last_ = std::make_shared<Last>();
};

}  // namespace varve
