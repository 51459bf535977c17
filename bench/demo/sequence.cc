#include "bench/demo/sequence.h"

#include <vector>

#include "base/result.h"
#include "bench/cluster/trace.h"
#include "bench/cluster/trace_generator.h"
#include "bench/cluster/trace_replay.h"

namespace varve {
namespace {

constexpr std::size_t kGeneratedTasks = 8000;  // as many as the production trace has

}  // namespace

Result<Sequence> Sequence::open(const std::string& trace, std::uint64_t transactions,
                                std::uint64_t seed) {
  std::vector<TraceTask> tasks;
  if (trace.empty()) {
    tasks = generate_trace(kGeneratedTasks, seed);
  } else {
    ASSIGN_OR_RETURN(tasks, read_trace(trace));
  }
  return Sequence(std::make_unique<TraceReplay>(std::move(tasks), TraceReplayOptions{}),
                  transactions);
}

Sequence::Sequence(std::unique_ptr<TraceReplay> replay, std::uint64_t transactions)
    : replay_(std::move(replay)), transactions_(transactions) {}
Sequence::Sequence(Sequence&&) noexcept = default;
Sequence::~Sequence() = default;

std::optional<rm::Transaction> Sequence::next() {
  if (position_ == transactions_) return std::nullopt;
  return replay_->transaction(position_++);
}

}  // namespace varve
