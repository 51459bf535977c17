#include "journal/quorum/replica_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/result.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskInterval = std::chrono::milliseconds(100);
constexpr std::chrono::nanoseconds kAskIntervalMax = std::chrono::seconds(2);
constexpr std::chrono::nanoseconds kAnswerPatience = std::chrono::seconds(5);

}  // namespace

ReplicaWatch::ReplicaWatch(Seams seams, JournalUrl url, bool for_client)
    : seams_(seams),
      journal_(std::move(url.name)),
      for_client_(for_client),
      began_(seams.clock.now()) {
  for (const std::string& host : url.hosts) add(host);
}

void ReplicaWatch::add(const std::string& address) {
  const auto has_it = [&](const NodeRollCall& node) { return node.address == address; };
  if (std::ranges::any_of(nodes_, has_it)) return;
  nodes_.push_back({address, std::nullopt, ""});
  tasks_.add(ask_on(nodes_.back()));
}

bool ReplicaWatch::has_heard_all() const {
  return std::ranges::all_of(
      nodes_, [](const NodeRollCall& node) { return node.said || !node.problem.empty(); });
}

std::chrono::nanoseconds ReplicaWatch::ask_interval() const {
  if (!for_client_) return kAskInterval;
  return std::clamp((seams_.clock.now() - began_) / 10, kAskInterval, kAskIntervalMax);
}

Task<void> ReplicaWatch::ask_on(NodeRollCall& node) {
  Backoff pause(seams_.random, kAskInterval, for_client_ ? kAskIntervalMax : 4 * kAskInterval);
  while (true) {
    const Error ended = co_await ask_until_it_fails(node);
    if (node.said) pause.reset();
    node.said.reset();
    node.problem = ended.text();
    node.code = ended.code();
    news_.raise();
    co_await seams_.clock.after(pause.next());
  }
}

Task<Error> ReplicaWatch::ask_until_it_fails(NodeRollCall& node) {
  wire::Open open;
  open.journal = journal_;
  auto connection =
      co_await NodeConnection::open(seams_, node.address, std::move(open), kAnswerPatience);
  if (!connection) co_return connection.error();
  while (true) {
    wire::Request request = wire::ReplicasRequest{for_client_};
    auto answer = co_await (*connection)->ask(std::move(request));
    if (!answer) co_return answer.error();
    auto* call = std::get_if<wire::RollCall>(&*answer);
    if (call == nullptr)
      co_return Error(ErrorCode::kDamaged,
                      fmt::format("{} did not say which replicas it knows", node.address));
    hear(node, std::move(*call));
    co_await seams_.clock.after(ask_interval());
  }
}

void ReplicaWatch::hear(NodeRollCall& node, wire::RollCall call) {
  node.said = std::move(call);
  node.problem.clear();
  for (const std::string& member : nodes_named_by(node.said->copy)) add(member);
  news_.raise();
}

}  // namespace varve
