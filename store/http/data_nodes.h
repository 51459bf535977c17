// What a client knows of DataNodes: which of them fail, and which transfers wait for them.
//
// A DataNode accepts an upload at once, with the status 100. If it is slow after that, it may wait
// for another DataNode of the pipeline, and is not at fault. But that upload blocks one of its
// threads, of which it has two for each core, and each later request that the thread gets.
//
// Threads: any.
#pragma once

#include <atomic>
#include <chrono>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace varve {

class DataNodes {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // One request, for as long as it is under way. `node` is HOST:PORT of WebHDFS. Uploads of the
  // same bytes for the same name have the same `object`; a download has none.
  class Transfer {
   public:
    Transfer(DataNodes& all, std::string node, std::string object);
    ~Transfer();
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    // The DataNode has begun. False: so has another one, just now, with the same object.
    bool accept();
    bool is_accepted() const { return is_accepted_; }
    // True when it is better to try again: it has probably got a blocked thread. The patience
    // grows with the number of earlier `tries`, so that a slow DataNode gets its time.
    bool should_leave(int tries) const;

   private:
    friend class DataNodes;

    bool is_slow_upload() const;

    DataNodes& all_;
    const std::string node_;
    const std::string object_;
    const Time began_ = std::chrono::steady_clock::now();
    std::atomic<bool> is_accepted_{false};
    bool is_slow_ = false;  // under all_.mutex_
  };

  struct Upload {
    std::string node;  // which has accepted it
    std::chrono::seconds waited;
    bool is_slow;
  };

  // The transfers under way count as slow from now on.
  void reroute();
  void note_failure(const std::string& node);
  // The node is avoided for a second, and longer each time.
  void note_left(const std::string& node);

  // Those that have failed, or do not accept a slow transfer. The worst case comes first.
  std::vector<std::string> avoided();
  // The newest accepted one whose object begins with this text.
  std::optional<Upload> accepted_upload(const std::string& object);
  bool has_slow_uploads();
  // True when an upload has waited for longer than a busy HDFS needs.
  bool has_stalled_uploads();

 private:
  struct Avoidance {
    Time until;
    std::chrono::seconds next{1};
  };

  std::mutex mutex_;                // for all below
  std::list<Transfer*> transfers_;  // the newest one first
  std::map<std::string, Avoidance> failed_;
};

}  // namespace varve
