#include "journal/node/lease/reign_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace varve {
namespace {

constexpr std::size_t kReignsShown = 10;

}  // namespace

void ReignHistory::connect(Epoch epoch) {
  if (!reigns_.empty() && reigns_.front().epoch == epoch && std::exchange(end_, std::nullopt))
    tell_(fmt::format("{} still leads, with epoch {}", reigns_.front().writer, epoch.value));
}

void ReignHistory::begin(Epoch epoch, const std::string& writer) {
  if (!reigns_.empty() && epoch <= reigns_.front().epoch) return;
  end("was followed by another writer");
  ReignStatus reign{.epoch = epoch, .writer = writer, .since_wall_us = clock_.wall_us()};
  if (const auto ended = std::exchange(end_, std::nullopt)) {
    reign.reason = ended->reason;
    reign.pause_us = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(clock_.now() - ended->at).count());
  }
  tell_(reigns_.empty()
            ? fmt::format("{} leads, with epoch {}", writer, epoch.value)
            : fmt::format("failover: {} leads, with epoch {}; this node had no leader for {} ms",
                          writer, epoch.value, reign.pause_us / 1000));
  if (reigns_.size() == kReignsShown) reigns_.pop_back();
  reigns_.insert(reigns_.begin(), std::move(reign));
}

void ReignHistory::end(std::string_view how, std::chrono::nanoseconds ago) {
  if (reigns_.empty() || end_) return;
  end_ = {fmt::format("{} {}", reigns_.front().writer, how), clock_.now() - ago};
  tell_("the leader " + end_->reason);
}

void ReignHistory::disconnect() {
  if (reigns_.empty() || end_) return;
  const std::string& writer = reigns_.front().writer;
  end_ = {writer + " stopped, died, or lost its connection", clock_.now(), true};
  tell_(fmt::format("the connection between this node and the leader {} has ended", writer));
}

void ReignHistory::release(Epoch epoch) {
  if (reigns_.empty() || reigns_.front().epoch != epoch || (end_ && !end_->is_guess)) return;
  const std::chrono::nanoseconds ago = end_ ? clock_.now() - end_->at : std::chrono::nanoseconds(0);
  end_.reset();
  end("gave up the lead", ago);
}

}  // namespace varve
