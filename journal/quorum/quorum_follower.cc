#include "journal/quorum/quorum_follower.h"

#include <algorithm>
#include <chrono>

#include "base/result.h"
#include "base/tick.h"
#include "editlog/format/configuration_history.h"
#include "journal/directory_member.h"
#include "journal/wire/newest_members.h"

namespace varve {
namespace {

// Nodes say this often what is committed.
constexpr std::chrono::nanoseconds kLagInterval = std::chrono::milliseconds(100);

}  // namespace

Task<Result<JournalStatus>> QuorumFollower::begin() {
  tasks_.clear();
  journal_ = nullptr;
  CO_ASSIGN_OR_RETURN(own_journal_, co_await QuorumJournal::open(seams_, url_, options_));
  journal_ = own_journal_.get();
  options_.namespace_id = journal_->namespace_id();  // an address may lead to another journal later
  options_.lineage = journal_->lineage();
  if (tracker_.get() == nullptr)
    tracker_ = kj::heap<MemberTracker>(
        seams_, url_, journal_->members().journal(),
        [this](const NewestMembers& newer) { learn(newer.epoch(), newer.configuration(), true); });
  tracker_->track();
  if (!at_) at_ = journal_->start();
  JournalStatus status = journal_->status();
  status.last = journal_->members().known_committed();
  co_return status;
}

void QuorumFollower::read_after(LogPosition position) {
  reader_ = journal_->reader(position);
  reader_->may_be_behind = [this](TxId txid) {
    if (ahead_) return !ahead_(txid).empty();
    return tracker_.get() == nullptr || tracker_->committed() > txid;
  };
}

// A call changes to a better node at most once. Otherwise a slow node would never get the time to
// answer, and no error would reach the caller.
Task<Result<std::vector<FrameView>>> QuorumFollower::next() {
  using Frames = Result<std::vector<FrameView>>;
  if (journal_ == nullptr) CO_TRY(co_await begin());
  const LogPosition before = at_.value_or(journal_->start());
  if (reader_.get() == nullptr) read_after(before);
  std::string better;
  kj::Promise<Frames> reading = reader_->follow();
  if (ahead_)
    reading = reading.exclusiveJoin(when_left_behind().then([&better](std::string&& address) {
      better = std::move(address);
      return Frames();
    }));
  Frames frames = co_await kj::mv(reading);
  if (!better.empty()) {
    read_after(before);
    reader_->begin_with(better);
    auto from_better = co_await reader_->follow();
    frames = kj::mv(from_better);
  }
  if (frames) {
    at_ = reader_->position();
    learn_members(*frames);
  } else if (own_journal_.get() != nullptr) {
    reader_ = nullptr;
    journal_ = nullptr;  // the next call asks anew who the members are
  }
  co_return kj::mv(frames);
}

// The reader must lag at two looks in a row, because at the first one the frames may be in flight.
Task<std::string> QuorumFollower::when_left_behind() {
  bool was_behind = false;
  while (true) {
    co_await at_tick_within(seams_.clock, kLagInterval);
    const std::vector<std::string> ahead = ahead_(reader_->position().txid);
    const bool is_behind = !ahead.empty() && std::ranges::count(ahead, reader_->source()) == 0;
    if (is_behind && was_behind) co_return ahead.front();
    was_behind = is_behind;
  }
}

void QuorumFollower::learn_members(const std::vector<FrameView>& frames) {
  for (const FrameView& frame : frames) {
    const auto record = configuration_in(*frame.header, frame.body);
    if (!record) continue;
    const auto configuration = decode_configuration(as_bytes(record->bytes));
    if (!configuration) continue;
    learn(frame.header->position().epoch, *configuration,
          frame.header->frame_kind() == FrameKind::kConfiguration);
  }
}

void QuorumFollower::learn(Epoch epoch, const Configuration& configuration, bool is_change) {
  const bool tells_journal = is_change && journal_ != nullptr;
  if (tells_journal) journal_->members().remember(epoch, configuration);
  for (const std::string& node : nodes_of(configuration)) {
    if (tells_journal) tasks_.add(journal_->members().look_at(node));
    if (std::ranges::count(url_.hosts, node) == 0) url_.hosts.push_back(node);
  }
}

}  // namespace varve
