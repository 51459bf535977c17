#include "library/state/suspicions.h"

#include <bit>
#include <utility>

namespace varve {

void Suspicions::report(Suspicion kind, std::string text) {
  const std::scoped_lock lock(mutex_);
  if (has(kind)) return;
  texts_.push_back(std::move(text));
  kinds_ |= bit_of(kind);
}

std::vector<std::string> Suspicions::all() const {
  const std::scoped_lock lock(mutex_);
  return texts_;
}

void Suspicions::log_new(const LogSink& log) {
  while (std::cmp_less(logged_, std::popcount(kinds_.load())))
    log(LogLevel::kWarning, "suspicion: " + all().at(logged_++));
}

}  // namespace varve
