#include "journal/node/hosted_journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/lease_setting.h"
#include "journal/lost_journal.h"
#include "journal/node/upkeep/lost_segments.h"

namespace varve {

AppendSession* HostedJournal::reigning_writer() const {
  const auto reigning = std::find_if(
      sessions_.rbegin(), sessions_.rend(),
      [this](const AppendSession* session) { return session->writer().epoch == copy_->fence(); });
  return reigning == sessions_.rend() ? nullptr : *reigning;
}

// A writer that is seated here counts this copy. If it refuses the same copy on another connection,
// the address of another member leads here, and this node is not at fault.
void HostedJournal::note_writer(const wire::OpenAppend& writer) {
  if (writer.refused_disk != copy_->state().disk)
    leaders_refusal_.clear();
  else if (reigning_writer() == nullptr &&
           std::exchange(leaders_refusal_, writer.refusal) != writer.refusal)
    seams_.log(LogLevel::kWarning,
               fmt::format("journal {}: the leader refuses {}", copy_->name(), writer.refusal));
  history_.begin(writer.epoch, writer.writer_name);
}

// A writer that refuses this copy, or that this copy refuses, connects again and again.
void HostedJournal::log_term(const std::string& line) {
  if (leaders_refusal_.empty() && !copy_->activity().refuses())
    seams_.log(LogLevel::kInfo, fmt::format("journal {}: {}", copy_->name(), line));
}

// When a fenced writer leaves, that says nothing about the candidate that has fenced it.
void HostedJournal::note_end_of_connection(Epoch epoch) {
  present_.erase(std::ranges::find(present_, epoch));
  if (epoch < copy_->fence() || is_present(copy_->fence())) return;
  history_.disconnect();
  lease_.disconnect();
  copy_->log()->expect_takeover();
}

void HostedJournal::note_life() {
  if (!lease_.lives()) history_.end("was not heard for a whole election timeout", lease_time());
  tell_news();
}

// It is asked for with each message of the writer, so the bytes are decoded only when they change.
std::chrono::nanoseconds HostedJournal::lease_time() {
  const std::shared_ptr<LocalLog> log = copy_->log();
  if (const std::string& newest = log->configuration().bytes; newest != configuration_) {
    configuration_ = newest;
    lease_time_ = lease_of(newest);
  }
  return lease_time_;
}

// The lease begins before the sync. On a slow disk the next standby would stand meanwhile.
Task<JournalCopy::PromiseAnswer> HostedJournal::promise(Epoch epoch, Uuid writer) {
  const Epoch before = copy_->fence();
  ++promising_;
  KJ_DEFER(--promising_);
  kj::Promise<JournalCopy::PromiseAnswer> syncing = copy_->promise(epoch, writer);
  if (copy_->fence() > before) {
    history_.end("was deposed while it led");
    lease_.expect();
    lease_.holds().note_promise(epoch);
    tell_news();
  }
  JournalCopy::PromiseAnswer answer = co_await kj::mv(syncing);
  if (std::holds_alternative<wire::CopyState>(answer)) lease_.prolong_candidacy();
  co_return answer;
}

void HostedJournal::release(Epoch epoch) {
  lease_.holds().release(epoch);
  history_.release(epoch);
  // The next writer may be connected before this node has its promise.
  const auto is_newer = [epoch](Epoch present) { return present > epoch; };
  if (epoch != copy_->fence() || std::ranges::any_of(present_, is_newer)) return;
  lease_.end();
}

wire::CopyState HostedJournal::state() const {
  wire::CopyState state = copy_->vote();
  const AppendSession* reigning = reigning_writer();
  if (lease_.lives() && reigning != nullptr)
    state.writer_alive =
        fmt::format("{} on {}", reigning->writer().writer_name, reigning->writer().writer_host);
  else if (lease_.lives())
    state.writer_alive = fmt::format("the writer of epoch {}", state.promised.value);
  return state;
}

JournalCopyStatus HostedJournal::status() {
  JournalCopyStatus status = copy_->status();
  const AppendSession* reigning = reigning_writer();
  status.writer_connected = reigning != nullptr;
  if (reigning != nullptr) {
    status.writer = reigning->writer().writer_name;
    status.writer_host = reigning->writer().writer_host;
  } else if (status.end.epoch != status.promised) {
    // The writer of before is fenced, and the next one has not appended yet.
    status.writer = status.writer_host = "";
  }
  if (const AppendSession* writer = this->writer()) {
    status.pulling_from = writer->pulling_from();
    status.pull_problem = writer->pull_problem();
  }
  status.image_problem = images_->problem();
  status.replicas = replicas_.all();
  status.leaders_refusal = leaders_refusal_;
  status.is_behind = lag_.is_behind(status.end.txid, seams_.clock.now());
  if (reigning == nullptr || !leaders_refusal_.empty())  // no append tells how far behind it is
    for (const wire::ReplicaInfo& replica : status.replicas)
      status.writer_end = std::max(status.writer_end, replica.applied);
  status.background = judge_work(status.replicas, replicas_.gone());
  std::ranges::sort(status.replicas, {}, &wire::ReplicaInfo::name);
  status.reigns = history_.reigns();
  return status;
}

void HostedJournal::hear_of_members(const std::string& configuration) {
  images_->hear_of_members(configuration);
  repair_->hear_of_members(configuration);
}

Task<Result<void>> HostedJournal::close() {
  CHECK(sessions_.empty(), copy_->name());
  repair_ = nullptr;
  images_ = nullptr;
  scrub_ = nullptr;
  backups_ = nullptr;
  // The node has reported known damage already, and nobody needs a copy that the journal has left.
  const JournalCopyStatus known = copy_->status();
  const bool seems_whole =
      known.tail_certain && known.damage.empty() && !known.removed && !gone_to(known.configuration);
  CO_TRY(co_await copy_->close());
  if (!seems_whole) co_return ok();
  const Result<void> starts = co_await check_start_of_copy(seams_, *copy_);  // protocol R141
  co_return !starts && is_journal_lost(starts.error()) ? starts : ok();
}

}  // namespace varve
