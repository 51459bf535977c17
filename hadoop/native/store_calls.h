// The requests of stores that wait for Java, in the JVM's own process. A Java thread fetches them,
// so Varve's threads never enter the JVM.
//
// Threads: any.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "hadoop/native/java_parts.h"
#include "hadoop/native/java_store.h"

namespace varve::hadoop {

class StoreCalls final : public StoreLine {
 public:
  Result<std::string> ask(std::string request, std::chrono::seconds limit,
                          const std::stop_token& stop) override;
  void tell(const std::string& request, const std::function<void()>& answered) override;
  bool can_tell() const override { return true; }

  // Returns all new requests, each behind its number. Waits a tenth of a second at most.
  std::string take();
  // An answer that comes too late, or a second time, is dropped.
  void answer(std::uint64_t number, std::string answer);

 private:
  using Answered = std::function<void(std::string)>;
  std::uint64_t add(const std::string& request, Answered answered);

  std::mutex mutex_;
  std::condition_variable arrived_;
  FieldWriter requests_;
  std::map<std::uint64_t, Answered> waiting_;
  std::uint64_t last_number_ = 0;
};

}  // namespace varve::hadoop
