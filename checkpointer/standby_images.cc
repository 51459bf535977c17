#include "checkpointer/standby_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "base/result.h"
#include "journal/wire/state_votes.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

constexpr nanoseconds kLookFirst = std::chrono::milliseconds(100);
constexpr nanoseconds kLookMax = std::chrono::seconds(2);
constexpr nanoseconds kBusyMax = std::chrono::hours(1);
// For an image that its maker has saved and that no node has.
constexpr nanoseconds kOnItsWayMin = std::chrono::seconds(5);
constexpr nanoseconds kVotesWaitMax = std::chrono::milliseconds(500);
constexpr std::uint64_t kTooFarBehind = 100'000;
// A standby that was cut off may miss a mark, and then nobody says whether the states are equal. So
// the active replica asks again before it makes an image of its own state.
constexpr int kAttempts = 2;

}  // namespace

// The one that would lead last has the most time.
std::optional<wire::ReplicaInfo> StandbyImages::choose() const {
  std::vector<wire::ReplicaInfo> standbys = others_();
  TxId furthest;
  for (const wire::ReplicaInfo& replica : standbys) furthest = std::max(furthest, replica.applied);
  std::erase_if(standbys, [&](const wire::ReplicaInfo& replica) {
    return replica.role != wire::ReplicaRole::kStandby ||
           replica.applied.value + kTooFarBehind < furthest.value;
  });
  if (standbys.empty()) return std::nullopt;
  return *std::ranges::max_element(standbys, {}, [](const wire::ReplicaInfo& replica) {
    return std::tuple(~replica.priority, replica.name);
  });
}

Task<Result<SavedImage>> StandbyImages::make() {
  for (int attempt = 1;; ++attempt) {
    auto made = co_await make_once();
    if (made || made.error().code() != ErrorCode::kBusy || attempt == kAttempts)
      co_return kj::mv(made);
  }
}

Task<Result<SavedImage>> StandbyImages::make_once() {
  const std::optional<wire::ReplicaInfo> maker = choose();
  if (!maker) co_return fail(ErrorCode::kNotFound, "there is no standby to make the image");
  kj::Promise<Result<TxId>> marking = marker_(CheckpointMark{maker->name});
  CO_ASSIGN_OR_RETURN(const TxId txid, co_await kj::mv(marking));
  co_return co_await await(*maker, txid);
}

// The maker says when it is busy. Then the image is on its way to a node, which takes about as
// long. An image that turns out to be wrong never gets there.
Task<Result<SavedImage>> StandbyImages::await(wire::ReplicaInfo maker, TxId txid) {
  const nanoseconds began = seams_.clock.now();
  nanoseconds busy_until = began;
  nanoseconds pause = kLookFirst;
  while (true) {
    co_await seams_.clock.after(pause);
    pause = std::min(pause + pause / 32, kLookMax);
    const std::vector<wire::ReplicaInfo> others = others_();
    const auto now = std::ranges::find(others, maker.id, &wire::ReplicaInfo::id);
    const bool is_there = now != others.end() && now->role == wire::ReplicaRole::kStandby;
    const nanoseconds time = seams_.clock.now();
    if (is_there && now->checked.pending == txid && time - began < kBusyMax) {
      busy_until = time;
      continue;
    }
    // The image may reach a node before the votes that refute it.
    if (is_there && !all_have_voted(txid, others) && time - busy_until < kVotesWaitMax) continue;
    const Result<std::vector<ImageInfo>> held = co_await images_.held_elsewhere();
    for (const ImageInfo& image : held.value_or(std::vector<ImageInfo>()))
      if (image.txid == txid)
        co_return SavedImage{.txid = txid, .bytes = image.bytes, .raw_bytes = image.raw_bytes};
    if (!is_there || time - busy_until > kOnItsWayMin + 3 * (busy_until - began))
      co_return fail(ErrorCode::kBusy,
                     fmt::format("the standby {} {}", maker.name,
                                 is_there ? "gives no image that counts" : "is gone"));
  }
}

}  // namespace varve
