#include "journal/quorum/status/member_tracker.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "base/check.h"
#include "journal/quorum/status/replica_watch.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kWhoIsMemberInterval = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kWhoIsMemberTimeout = std::chrono::seconds(2);

}  // namespace

MemberTracker::MemberTracker(Seams seams, JournalUrl url, JournalIdentity known, OnChange on_change)
    : seams_(seams),
      given_(std::move(url)),
      journal_(std::move(known)),
      on_change_(std::move(on_change)) {
  journal_.name = given_.name;
  keep_to(journal_.namespace_id);
}

void MemberTracker::keep_to(Uuid namespace_id) {
  if (given_.namespace_id.is_nil()) given_.namespace_id = namespace_id;
}

void MemberTracker::track() {
  if (!std::exchange(asks_, true)) tasks_.add(ask_for_ever());
}

void MemberTracker::take(std::vector<std::string> members) {
  asks_ = false;
  tasks_.clear();
  connections_.clear();
  members_ = std::move(members);
  named_.insert(members_.begin(), members_.end());
}

JournalUrl MemberTracker::url() const {
  JournalUrl url = given_;
  url.hosts = members_;
  for (const std::string& host : given_.hosts)
    if (!named_.contains(host)) url.hosts.push_back(host);
  return url;
}

// Asks the nodes in turn, because a node that is cut off from the writer never learns of a change.
Task<void> MemberTracker::ask_for_ever() {
  CHECK(asks_);
  if (given_.namespace_id.is_nil()) {
    ReplicaWatch watch(seams_, given_, WatchFor::kLeader);
    while (given_.namespace_id.is_nil()) {
      co_await watch.when_changed();
      if (const ReplicaFindings found = watch.findings(); found.is_certain)
        keep_to(found.namespace_id);
    }
  }
  std::size_t turn = 0;
  while (true) {
    const std::vector<std::string> hosts = url().hosts;
    std::erase_if(connections_,
                  [&hosts](const auto& one) { return std::ranges::count(hosts, one.first) == 0; });
    for (std::size_t asked = 0; asked < hosts.size(); ++asked) {
      const bool answered = co_await ask(hosts[turn++ % hosts.size()]);
      if (answered) break;
    }
    co_await seams_.clock.after(kWhoIsMemberInterval);
  }
}

Task<bool> MemberTracker::ask(std::string address) {
  kj::Own<NodeConnection>& connection = connections_[address];
  const Result<wire::CopyState> state =
      co_await ask_for_state(seams_, address, journal_, connection, kWhoIsMemberTimeout);
  // Check the namespace id here, because a node of another journal with the same name may answer.
  // The node itself checks the id only if the request has it. A request has the id only together
  // with the lineage, and the tracker may not know the lineage before the first answer.
  if (state && state->namespace_id != given_.namespace_id) {
    connection = nullptr;
    co_return false;
  }
  if (!state || state->holed) co_return false;
  committed_ = std::max(committed_, state->committed.txid);
  journal_.namespace_id = state->namespace_id;
  journal_.lineage = state->lineage;
  if (!newest_.offer(*state)) co_return true;
  std::vector<std::string> members = nodes_of(newest_.configuration());
  // A journal that has moved to a directory has no nodes. Keep the old members, as it may return.
  if (members.empty()) co_return true;
  members_ = std::move(members);
  named_.insert(members_.begin(), members_.end());
  if (on_change_) on_change_(newest_);
  co_return true;
}

}  // namespace varve
