#include "tools/admin/cluster_survey.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "journal/admin/reign_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tools/admin/start_image.h"

namespace varve {
namespace {

// The node that passes the request on may hang at the record itself.
constexpr std::chrono::seconds kTestRecordAnswer{2};
constexpr std::chrono::milliseconds kTestRecordRetry{300};
constexpr std::chrono::seconds kImageLookPause{2};

bool has_stored_since(const Member& member, TxId end, const ReplicaFindings& first) {
  const NodeFinding* before = first.answer_of(member);
  return end > first.committed.txid && (before == nullptr || before->state->end().txid != end);
}

}  // namespace

ReplicaFindings count_only_tried(ReplicaFindings found, const ReplicaFindings& first,
                                 const std::string& refusal) {
  const bool has_writer = found.hearing > 0;
  for (const Member& member : found.configuration.members) {
    if (!found.why_not_counted(member).empty()) continue;
    const wire::CopyState& copy = *found.answer_of(member)->state;
    const bool is_untried = has_writer && !has_stored_since(member, copy.end().txid, first);
    if (has_writer && copy.writer_alive.empty())
      found.lagging[member.address] = "does not hear the leader";
    else if (copy.end().txid < std::max(first.committed.txid, found.configuration.txid))
      found.lagging[member.address] = "is behind";
    else if (is_untried && refusal.empty())
      found.lagging[member.address] = "is behind: it has stored nothing since this command began";
    else if (is_untried)
      found.untried = refusal;
  }
  return found;
}

Task<void> ClusterSurvey::begin() {
  while (!watch_->has_heard_all()) co_await watch_->when_changed();
  first_ = watch_->findings();
  if (!kind_of(journal_).traits().has_nodes && !first_.replicas.empty()) {
    lacks_image_ = co_await lacks_start_image(seams_, journal_);
    tasks_.add(wait_for_image());
  }
  if (!first_.has_members()) co_return;  // the leader's heartbeat is a write to the store
  tasks_.add(have_record_committed());
}

ReplicaFindings ClusterSurvey::now() const {
  ReplicaFindings found = watch_->findings();
  found.lacks_image = lacks_image_.value_or(false);
  if (!lacks_image_) found.images_unread = lacks_image_.error().text();
  return count_only_tried(std::move(found), first_, refusal_);
}

Task<void> ClusterSurvey::wait_for_image() {
  while (lacks_image_.value_or(true)) {
    co_await seams_.clock.after(kImageLookPause);
    lacks_image_ = co_await lacks_start_image(seams_, journal_);
  }
}

Task<void> ClusterSurvey::have_record_committed() {
  for (std::size_t attempt = 0;; ++attempt) {
    const ReplicaFindings found = watch_->findings();
    if (found.configuration.txid > first_.configuration.txid) co_return;  // it is under way
    std::vector<std::string> ways;
    for (const Member& member : found.configuration.members)
      if (found.why_not_counted(member).empty() &&
          !found.answer_of(member)->state->writer_alive.empty())
        ways.push_back(member.address);
    // A record that cannot be committed would only end the leader's term.
    if (!ways.empty() && !found.redundancy().why_it_stops()) {
      const Result<void> done = co_await commit_test_record(
          seams_, found.identity(), ways[attempt % ways.size()], kTestRecordAnswer);
      if (done) co_return;
      if (const ErrorCode code = done.error().code();
          code == ErrorCode::kPermission || code == ErrorCode::kRefused) {
        refusal_ = code == ErrorCode::kRefused ? done.error().text()
                                               : "this certificate may not write to the journal";
        co_return;
      }
    }
    co_await seams_.clock.after(kTestRecordRetry);
  }
}

}  // namespace varve
