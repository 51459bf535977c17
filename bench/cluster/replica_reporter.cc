#include "bench/cluster/replica_reporter.h"

#include <chrono>

namespace varve {
namespace {

constexpr std::chrono::milliseconds kReportInterval{20};

}  // namespace

ReplicaReporter::ReplicaReporter(const Engine& replica, ReplicaRecord& record)
    : replica_(replica), record_(record) {
  report();
  thread_ = std::jthread([this](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(kReportInterval)) report();
  });
}

void ReplicaReporter::report() {
  const Status status = replica_.status();
  record_.applied = status.applied.value;
  record_.behind = status.behind.transactions;
  record_.first_in_log = status.first_in_log.value;
}

}  // namespace varve
