#include "journal/quorum/writer/send_window.h"

namespace varve {

std::uint64_t SendWindow::add(const LogPosition& end, std::uint64_t bytes) {
  in_flight_.push_back({++number_, end, bytes});
  bytes_ += bytes;
  return number_;
}

void SendWindow::restart() {
  in_flight_.clear();
  bytes_ = 0;
  first_valid_ = number_ + 1;
}

std::optional<LogPosition> SendWindow::take(std::uint64_t number) {
  if (in_flight_.empty() || in_flight_.front().number != number) return std::nullopt;
  const Append answered = in_flight_.front();
  in_flight_.pop_front();
  bytes_ -= answered.bytes;
  return answered.end;
}

}  // namespace varve
