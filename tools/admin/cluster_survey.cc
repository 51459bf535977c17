#include "tools/admin/cluster_survey.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "journal/admin/quorum_survey.h"
#include "journal/admin/reign_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tools/admin/node_details.h"
#include "tools/admin/start_image.h"

namespace varve {
namespace {

// The node that passes the request on may hang at the record itself.
constexpr std::chrono::seconds kTestRecordAnswer{2};
constexpr std::chrono::milliseconds kTestRecordRetry{300};
constexpr std::chrono::seconds kOldNodesPause{2};
constexpr std::chrono::seconds kImageLookPause{2};

bool has_stored_since(const FoundNode& node, const ReplicaFindings& first) {
  const auto is_same = [&](const FoundNode& one) { return one.member.disk == node.member.disk; };
  const auto before = std::ranges::find_if(first.nodes, is_same);
  return node.end > first.committed && (before == first.nodes.end() || before->end != node.end);
}

bool tells_no_verdict(const FoundNode& node) {
  return node.answers && !node.tells_verdict;
}

}  // namespace

TriedCluster count_only_tried(ReplicaFindings found, const ReplicaFindings& first,
                              const std::string& refusal) {
  TriedCluster tried;
  const bool has_writer = found.hearing > 0;
  for (FoundNode& node : found.nodes) {
    if (!node.problem.empty()) continue;
    const bool is_untried = has_writer && !has_stored_since(node, first);
    if (has_writer && !node.hears_writer)
      node.problem = "does not hear the leader";
    else if (node.end < std::max(first.committed, found.configuration.txid))
      node.problem = "is behind";
    else if (is_untried && refusal.empty())
      node.problem = "is behind: it has stored nothing since this command began";
    else if (is_untried)
      tried.untried = refusal;
    if (!node.problem.empty()) tried.lagging.insert(node.member.address);
  }
  tried.found = std::move(found);
  return tried;
}

Task<void> ClusterSurvey::begin() {
  while (!watch_->has_heard_all()) co_await watch_->when_news();
  co_await ask_old_nodes();
  first_ = watch_->findings();
  if (!kind_of(journal_).traits().has_nodes && (first_.engine || !first_.replicas.empty())) {
    lacks_image_ = co_await lacks_start_image(seams_, journal_);
    tasks_.add(wait_for_image());
  }
  if (first_.nodes.empty()) co_return;  // the leader's heartbeat is a write to the store
  tasks_.add(have_record_committed());
  tasks_.add(keep_asking_old_nodes());
}

TriedCluster ClusterSurvey::now() const {
  ReplicaFindings found = watch_->findings();
  for (FoundNode& node : found.nodes) {
    if (!tells_no_verdict(node) || !node.problem.empty()) continue;
    const auto old = old_verdicts_.find(node.member.address);
    node.problem =
        old == old_verdicts_.end() ? "has not told its status" : problem_by_verdict(old->second);
  }
  found.lacks_image = lacks_image_.value_or(false);
  TriedCluster tried = count_only_tried(std::move(found), first_, refusal_);
  if (!lacks_image_) tried.images_unread = lacks_image_.error().text();
  return tried;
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
    for (const FoundNode& node : found.nodes)
      if (node.hears_writer && node.problem.empty()) ways.push_back(node.member.address);
    // A record that cannot be committed would only end the leader's term.
    if (!ways.empty() && !found.redundancy().why_it_stops()) {
      const Result<void> done =
          co_await commit_test_record(seams_, journal_.name, ways[attempt % ways.size()],
                                      found.configuration.pause_seconds > 0, kTestRecordAnswer);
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

Task<void> ClusterSurvey::ask_old_nodes() {
  if (std::ranges::none_of(watch_->findings().nodes, tells_no_verdict)) co_return;
  QuorumFindings copies = co_await survey_quorum(seams_, journal_, kTestRecordPatience);
  const std::vector<NodeDetails> details = apply_verdicts(copies);
  old_verdicts_.clear();
  for (std::size_t i = 0; i < details.size(); ++i)
    if (copies.nodes[i].state) old_verdicts_[copies.nodes[i].address] = details[i].verdict;
}

Task<void> ClusterSurvey::keep_asking_old_nodes() {
  while (true) {
    co_await seams_.clock.after(kOldNodesPause);
    co_await ask_old_nodes();
  }
}

}  // namespace varve
