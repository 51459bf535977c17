#include "ha/quorum_tail.h"

#include <algorithm>
#include <chrono>

#include "base/result.h"
#include "editlog/format/configuration_history.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"

namespace varve {
namespace {

// Nodes say this often what is committed.
constexpr std::chrono::nanoseconds kLagInterval = std::chrono::milliseconds(100);

}  // namespace

// The node is changed once in a call, so that a slow one has time, and an error comes through.
Task<Result<std::vector<FrameView>>> QuorumTail::do_next() {
  using Frames = Result<std::vector<FrameView>>;
  const LogPosition before = reader_->position();
  std::string better;
  kj::Promise<Frames> reading = reader_->follow();
  kj::Promise<Frames> lagging =
      kj::Promise<std::string>(when_left_behind()).then([&better](std::string&& address) {
        better = std::move(address);
        return Frames();
      });
  Frames frames = co_await reading.exclusiveJoin(kj::mv(lagging));
  if (!better.empty()) {
    reader_ = journal_.reader(before);
    reader_->begin_with(better);
    auto from_better = co_await reader_->follow();
    frames = kj::mv(from_better);
  }
  if (frames) learn_members(*frames);
  co_return kj::mv(frames);
}

// Twice in a row: at the first look the frames may be on their way.
Task<std::string> QuorumTail::when_left_behind() {
  bool was_behind = false;
  while (true) {
    co_await journal_.members().seams().clock.after(kLagInterval);
    const std::vector<std::string> ahead = ahead_(reader_->position().txid);
    const bool is_behind = !ahead.empty() && std::ranges::count(ahead, reader_->source()) == 0;
    if (is_behind && was_behind) co_return ahead.front();
    was_behind = is_behind;
  }
}

void QuorumTail::learn_members(const std::vector<FrameView>& frames) {
  for (const FrameView& frame : frames) {
    if (frame.header->frame_kind() != FrameKind::kConfiguration) continue;
    const auto record = configuration_in(*frame.header, frame.body);
    if (!record) continue;
    const auto configuration = decode_configuration(as_bytes(record->bytes));
    if (!configuration) continue;
    journal_.members().remember(*configuration);
    for (const Member& member : configuration->members)
      if (!is_directory(member)) tasks_.add(journal_.members().look_at(member.address));
  }
}

}  // namespace varve
