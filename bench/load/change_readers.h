// The readers of changes in the key-value service. bench/README.md lists their commands.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "bench/load/bench_report.h"
#include "varve/changes.h"

namespace varve {

class ChangeReaders {
 public:
  // Reads this many changes behind the last cursor, and prints their rate. The first call copies.
  Result<void> take(const ClientOptions& client, std::uint64_t count) {
    const auto began = std::chrono::steady_clock::now();
    ASSIGN_OR_RETURN(const auto reader, ChangeReader::open(client, {.cursor = cursor_}));
    for (std::uint64_t taken = 0; taken < count;) {
      ASSIGN_OR_RETURN(const ChangeBatch batch, reader->next(std::chrono::seconds(1)));
      if (batch.starts_over && !cursor_.empty())
        return fail(ErrorCode::kExpired, "the reader has started over");
      for (const TransactionChanges& one : batch.transactions) taken += one.changes.size();
      cursor_ = batch.cursor;
    }
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - began;
    BenchReport report;
    report.add_rates(static_cast<double>(count), 0, time.count());
    report.print(true);
    return ok();
  }

  // Returns when each new reader has its first batch. The readers go on until the process ends.
  Result<void> follow(const ClientOptions& client, unsigned count) {
    std::vector<std::shared_ptr<ChangeReader>> readers(count);
    for (auto& reader : readers) {
      ASSIGN_OR_RETURN(reader, ChangeReader::open(client));
      TRY(reader->next(std::chrono::minutes(1)));
    }
    for (const auto& reader : readers)
      threads_.emplace_back([reader](const std::stop_token& stop) {
        while (!stop.stop_requested()) CHECK(reader->next(std::chrono::seconds(1)).has_value());
      });
    return ok();
  }

 private:
  std::string cursor_;
  std::vector<std::jthread> threads_;
};

}  // namespace varve
