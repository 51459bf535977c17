#include "bench/cluster/replica_child.h"

#include <fmt/format.h>

#include <cstdio>

#include "base/result.h"

namespace varve {

Result<unsigned> ReplicaChild::start(std::vector<std::string> words) {
  ASSIGN_OR_RETURN(Subprocess process, Subprocess::start_self(std::move(words)));
  process_.emplace(std::move(process));
  ASSIGN_OR_RETURN(const std::string line, hear());
  unsigned port = 0;
  if (std::sscanf(line.c_str(), "listens at %u", &port) == 1) return port;
  return fail(ErrorCode::kRefused, fmt::format("starting {}: {}", name_, line));
}

Result<std::string> ReplicaChild::hear() {
  if (auto line = process_->read_line()) return *std::move(line);
  return fail(ErrorCode::kRefused,
              fmt::format("{} has ended by itself (exit status {}); its log is {}", name_,
                          process_->wait(), log_));
}

Result<void> ReplicaChild::order(const std::string& command) {
  process_->write_line(command);
  ASSIGN_OR_RETURN(const std::string answer, hear());
  if (answer == "done") return ok();
  return fail(ErrorCode::kRefused, fmt::format("{}: {}: {}", name_, command, answer));
}

Result<void> ReplicaChild::stop() {
  process_->end_input();
  const int status = process_->wait();
  if (status == 0) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("{} ended with exit status {}; its log is {}", name_, status, log_));
}

}  // namespace varve
