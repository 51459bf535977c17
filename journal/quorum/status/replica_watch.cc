#include "journal/quorum/status/replica_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/result.h"
#include "journal/member_addresses.h"
#include "journal/quorum/status/node_questions.h"
#include "journal/wire/newest_members.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskInterval = std::chrono::milliseconds(100);
constexpr std::chrono::nanoseconds kAskIntervalMax = std::chrono::seconds(2);
constexpr std::chrono::nanoseconds kAnswerPatience = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kDetailsInterval = std::chrono::seconds(2);
constexpr int kRoundTrips = 2;  // the first one may meet a busy node

}  // namespace

ReplicaWatch::ReplicaWatch(Seams seams, JournalUrl url, WatchFor purpose)
    : seams_(seams),
      journal_(std::move(url.name)),
      namespace_id_(url.namespace_id),
      purpose_(purpose),
      began_(seams.clock.now()) {
  for (const std::string& host : url.hosts) add(host, true);
}

void ReplicaWatch::add(const std::string& address, bool is_in_address) {
  if (std::ranges::count(nodes_, address, &NodeFinding::address) > 0) return;
  nodes_.push_back({.address = address, .is_in_address = is_in_address});
  tasks_.add(ask_on(nodes_.back()));
}

bool ReplicaWatch::has_heard_all() const {
  return std::ranges::all_of(nodes_, [](const NodeFinding& n) { return n.state || n.error; });
}

ReplicaFindings ReplicaWatch::findings() const {
  return find_replicas(judge_nodes());
}

QuorumFindings ReplicaWatch::judge_nodes() const {
  return judge_answers(journal_, std::vector(nodes_.begin(), nodes_.end()), namespace_id_);
}

// A failure is news too, because the choice of the journal may have waited for that node.
void ReplicaWatch::take_news() {
  Uuid meant = namespace_id_;
  if (meant.is_nil()) {
    const QuorumFindings found = judge_nodes();
    meant = found.namespace_id;
    if (found.is_certain) namespace_id_ = meant;
  }
  std::vector<std::string> members;
  for (const NodeFinding& node : nodes_)
    if (node.state && node.state->namespace_id == meant)
      std::ranges::move(nodes_named_by(*node.state), std::back_inserter(members));
  for (const std::string& member : members) add(member, false);
  news_.raise();
}

std::chrono::nanoseconds ReplicaWatch::ask_interval() const {
  if (!is_for_client()) return kAskInterval;
  return std::clamp((seams_.clock.now() - began_) / 10, kAskInterval, kAskIntervalMax);
}

Task<void> ReplicaWatch::ask_on(NodeFinding& node) {
  Backoff pause(seams_.random, kAskInterval, is_for_client() ? kAskIntervalMax : 4 * kAskInterval);
  while (true) {
    NodeFinding next{.address = node.address, .is_in_address = node.is_in_address};
    const Error ended = co_await ask_until_it_fails(node, next);
    const bool was_heard = node.state.has_value();
    if (was_heard) pause.reset();
    node = {.address = next.address,
            .is_in_address = next.is_in_address,
            .answers = next.answers && !was_heard,
            .has_none = next.has_none,
            .error = ended};
    take_news();
    co_await seams_.clock.after(pause.next());
  }
}

// Gathers the answers in `next`, so that `node` never shows a part of them.
Task<Error> ReplicaWatch::ask_until_it_fails(NodeFinding& node, NodeFinding& next) {
  auto connection = co_await connect_to_node(seams_, journal_, next, kAnswerPatience);
  if (!connection) co_return connection.error();
  std::chrono::nanoseconds details_due = seams_.clock.now();
  while (true) {
    wire::Request request = wire::ReplicasRequest{is_for_client()};
    auto answer = co_await (*connection)->ask(std::move(request));
    if (!answer) co_return answer.error();
    auto* call = std::get_if<wire::RollCall>(&*answer);
    if (call == nullptr)
      co_return Error(ErrorCode::kDamaged,
                      fmt::format("{} did not say which replicas it knows", node.address));
    next.has_none = false;  // the journal may have been made since the connection was opened
    next.state = std::move(call->copy);
    next.replicas = std::move(call->replicas);
    next.gone = std::move(call->gone);
    next.verdict = std::move(call->verdict);
    next.lacks_image = call->lacks_image;
    next.share_problem = call->share_problem;
    if (!is_for_client() && seams_.clock.now() >= details_due) {
      const Result<void> told = co_await ask_for_more(**connection, next);
      if (!told) co_return told.error();
      details_due = seams_.clock.now() + kDetailsInterval;
    }
    node = next;
    take_news();
    co_await seams_.clock.after(ask_interval());
    // Only a new connection follows a corrected name (R162). The finding stays meanwhile.
    if (is_another_node(next.state->configuration.bytes, next.address, next.state->disk)) {
      connection = co_await connect_to_node(seams_, journal_, next, kAnswerPatience);
      if (!connection) co_return connection.error();
    }
  }
}

Task<Result<void>> ReplicaWatch::ask_for_more(NodeConnection& connection, NodeFinding& next) {
  for (int i = 0; i < kRoundTrips; ++i) {
    const std::chrono::nanoseconds began = seams_.clock.now();
    CO_TRY(co_await connection.ask_for_answer(wire::StateRequest{}));
    const std::chrono::nanoseconds took = seams_.clock.now() - began;
    next.round_trip = std::min(took, next.round_trip.value_or(took));
  }
  if (purpose_ == WatchFor::kHealthAndSegments) CO_TRY(co_await ask_for_segments(connection, next));
  co_return co_await ask_for_details(seams_.clock, connection, next);
}

}  // namespace varve
