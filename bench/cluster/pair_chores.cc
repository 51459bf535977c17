#include "bench/cluster/pair_chores.h"

#include <fmt/format.h>

#include <boost/filesystem.hpp>
#include <functional>
#include <optional>
#include <utility>

#include "base/real/real_seams.h"
#include "base/result.h"
#include "journal/quorum/status/replica_watch.h"

namespace varve {
namespace {

// Says what is missing; nullopt: nothing.
using PairWish = std::function<std::optional<std::string>(const ReplicaFindings&)>;

Task<Result<void>> watch_pair(Seams seams, JournalUrl url, PairWish missing_in,
                              std::chrono::seconds patience) {
  ReplicaWatch watch(seams, std::move(url));
  const std::chrono::nanoseconds until = seams.clock.now() + patience;
  while (true) {
    co_await watch.when_changed();
    const std::optional<std::string> missing = missing_in(watch.findings());
    if (!missing) co_return ok();
    if (seams.clock.now() > until)
      co_return fail(ErrorCode::kBusy, fmt::format("after {} s: {}", patience.count(), *missing));
  }
}

Result<void> wait_for_pair(const std::string& journal, const PairWish& missing_in,
                           std::chrono::seconds patience) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(journal));
  RealSeams real(RealSeamsOptions{.worker_threads = 1, .log = {}});
  return real.mailbox().run_until(
      kj::Promise<Result<void>>(watch_pair(real.seams(), std::move(url), missing_in, patience)));
}

std::optional<std::string> missing_for_two_copies(const ReplicaFindings& findings) {
  if (findings.leader() == nullptr) return findings.why_nobody_leads().text();
  const Redundancy copies = findings.redundancy();
  const auto is_ready = [](const FoundReplica& replica) { return replica.info.can_take_over(); };
  if (std::ranges::none_of(findings.replicas, is_ready)) return "no replica can take over";
  for (const Member& member : findings.configuration.members) {
    const NodeFinding* node = findings.answer_of(member);
    if (node == nullptr || node->state->end().txid < findings.configuration.txid)
      return member.address + " is unreachable or behind";
  }
  return copies.why_no_voter_may_fail();
}

std::optional<std::string> missing_for_one_copy(const ReplicaFindings& findings) {
  if (findings.redundancy().lone_copy() != nullptr) return std::nullopt;
  return "no node has noted that it continues alone";
}

}  // namespace

Result<LocalArbiter> LocalArbiter::start(const std::string& kind, const std::string& directory) {
  if (kind != "directory") {
    Result<std::unique_ptr<StoreServer>> server = StoreServer::start("zk", directory);
    if (server) {
      std::string address = (*server)->address("arbiter");
      return LocalArbiter{std::move(address), std::move(*server)};
    }
    if (!kind.empty() || server.error().code() != ErrorCode::kNotFound) return fail(server.error());
  }
  boost::system::error_code error;
  boost::filesystem::create_directories(directory, error);
  if (error) return fail(ErrorCode::kIo, "making " + directory + ": " + error.message());
  return LocalArbiter{"shared://" + directory, nullptr};
}

Result<Uuid> wait_for_two_copies(const std::string& journal, std::chrono::seconds patience,
                                 Uuid other_than) {
  Uuid ballot;
  const auto missing_in = [&](const ReplicaFindings& findings) {
    ballot = findings.configuration.ballot;
    const std::optional<std::string> missing = missing_for_two_copies(findings);
    return missing || ballot != other_than ? missing
                                           : "the tie-breaker record is still the old one";
  };
  const Result<void> whole = wait_for_pair(journal, missing_in, patience);
  if (!whole) return fail(whole.error().within("waiting for two copies and a tie-breaker record"));
  return ballot;
}

Result<void> wait_for_one_copy(const std::string& journal, std::chrono::seconds patience) {
  return wait_for_pair(journal, missing_for_one_copy, patience);
}

}  // namespace varve
