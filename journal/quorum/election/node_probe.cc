#include "journal/quorum/election/node_probe.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/tick.h"
#include "journal/quorum/election/candidacy.h"

namespace varve {
namespace {

constexpr std::uint32_t kProbeBytes = 9000;  // more than one packet, also with jumbo frames
constexpr std::size_t kProbesKept = 5;
constexpr std::chrono::nanoseconds kProbePause = std::chrono::milliseconds(600);
constexpr std::chrono::nanoseconds kProbeStep = std::chrono::milliseconds(20);
constexpr std::chrono::nanoseconds kProbeSlack = std::chrono::milliseconds(100);
constexpr std::chrono::nanoseconds kProbeTimeout = std::chrono::seconds(2);

}  // namespace

NodeProbe::NodeProbe(Seams seams, const JournalIdentity& journal, std::string address,
                     IsStranger is_stranger)
    : seams_(seams),
      journal_(journal),
      address_(std::move(address)),
      is_stranger_(std::move(is_stranger)) {
  tasks_.add(run());
}

// The probe in flight is overdue after kProbeSlack plus three times the last round trip. One round
// trip would be too little, because the probe may first have to open a new connection.
bool NodeProbe::passes() const {
  return !failed_ && waited_ < kProbeSlack + 3 * answered_in_;
}

// Returns the recent round trips, shortest first. The probe in flight counts too once it has taken
// longer than the last probe, so that a slowdown shows at once.
std::vector<std::chrono::nanoseconds> NodeProbe::sorted_times() const {
  CHECK(times_.size() <= kProbesKept, times_.size());
  if (failed_) return {wire::Reach::kNever};
  std::vector<std::chrono::nanoseconds> times(times_.begin(), times_.end());
  if (times.empty() || waited_ > times.back()) times.push_back(waited_);
  std::ranges::sort(times);
  return times;
}

std::chrono::nanoseconds NodeProbe::usual() const {
  const std::vector<std::chrono::nanoseconds> times = sorted_times();
  return times[times.size() / 2];
}

std::chrono::nanoseconds NodeProbe::worst() const {
  return times_.size() < kProbesKept ? wire::Reach::kNever : sorted_times().back();
}

Task<void> NodeProbe::run() {
  while (true) {
    counted_at_ = seams_.clock.now();
    kj::Promise<bool> probing = probe();
    kj::Promise<bool> counting = count_until_given_up();
    const bool answered = co_await probing.exclusiveJoin(kj::mv(counting));
    count();
    if (answered) answered_in_ = waited_;
    failed_ = !answered;
    if (answered || waited_ >= kProbeTimeout) times_.push_back(waited_);
    if (times_.size() > kProbesKept) times_.pop_front();
    waited_ = std::chrono::nanoseconds(0);
    co_await hurry_.wait().exclusiveJoin(at_tick_within(seams_.clock, kProbePause));
  }
}

Task<bool> NodeProbe::probe() {
  kj::Own<NodeConnection> connection = kj::mv(idle_);
  if (connection.get() == nullptr) {
    wire::Open open = wire::Open::of(journal_);
    const std::chrono::nanoseconds timeout = CandidacyOptions().node_patience;
    auto opened = co_await NodeConnection::open(seams_, address_, std::move(open), timeout);
    if (!opened) co_return false;
    connection = kj::mv(*opened);
    waited_ = std::chrono::nanoseconds(0);
    counted_at_ = seams_.clock.now();
  }
  wire::Request request = wire::StateRequest{kProbeBytes};
  const Result<wire::Answer> answer = co_await connection->ask(std::move(request));
  if (!answer) co_return false;
  if (const auto* state = std::get_if<wire::CopyState>(&*answer); state && is_stranger_(*state))
    co_return false;
  idle_ = kj::mv(connection);
  co_return true;
}

Task<bool> NodeProbe::count_until_given_up() {
  while (waited_ < kProbeTimeout) {
    co_await seams_.clock.after(kProbeStep);
    count();
  }
  co_return false;
}

void NodeProbe::count() {
  const std::chrono::nanoseconds before = std::exchange(counted_at_, seams_.clock.now());
  waited_ += std::min(counted_at_ - before, kProbeStep);
}

}  // namespace varve
