#include "tools/doctor/cluster_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/deadline.h"
#include "base/host_port.h"
#include "base/known_addresses.h"
#include "base/seams.h"
#include "base/task.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/journal_url.h"
#include "journal/kinds/journal_kind.h"
#include "journal/lease_setting.h"
#include "store/store.h"
#include "store/store_fitness.h"
#include "store/store_retries.h"
#include "tools/admin/cluster_survey.h"
#include "tools/admin/lost_backups.h"
#include "tools/admin/start_image.h"
#include "tools/console/count_text.h"
#include "tools/doctor/cluster_judge.h"
#include "tools/doctor/findings.h"

namespace varve {
namespace {

// The checks of `varve doctor` on a journal without elections. An Engine tells nobody of its work
// there, so they read the journal's files. They take no lock, and change nothing.
// Threads: the event loop's.

// `loaded`: the newest image that was found, or 0.
void judge_checkpoints(const std::string& subject, const JournalSource& log, TxId loaded,
                       Diagnosis& diagnosis) {
  const TxId start = log.start().position.txid;
  const std::uint64_t replayed = std::max(log.end().txid, loaded).value - loaded.value;
  const std::string text =
      fmt::format("{}, and a start replays {}",
                  loaded > TxId() ? fmt::format("the newest image has txid {}", loaded.value)
                                  : "it has no image",
                  count_text(replayed, "transaction"));
  // Options::image_directory may name another place.
  if (loaded < start)
    diagnosis.warning("checkpoint", subject,
                      fmt::format("the log begins after txid {}, and no image beside it reaches "
                                  "there",
                                  start.value),
                      "a start needs one: see that your program's image directory has it");
  else if (replayed > 2 * Options().checkpoint_transactions)
    diagnosis.warning("checkpoint", subject, text,
                      "with the default options one is overdue, unless the image is larger than "
                      "that log: see status() of your program");
  else
    diagnosis.fine("checkpoint", subject, text);
}

// True if the running leader must have an image that the doctor has not found. That leader keeps
// its images in a directory of its own, and reports their loss itself.
bool has_images_elsewhere(const FoundReplica* leader, const JournalSource& log, TxId found) {
  if (leader == nullptr) return false;
  const auto is_done_checkpoint = [](const BackgroundWork& work) {
    return work.kind == BackgroundWork::Kind::kCheckpoint && work.age.has_value();
  };
  return found < log.start().position.txid ||
         (found == TxId() && std::ranges::any_of(leader->info.background, is_done_checkpoint));
}

// `leader` may be null.
Task<void> check_directory_journal(Seams seams, JournalUrl journal, const FoundReplica* leader,
                                   Diagnosis& diagnosis) {
  const std::string subject = journal.path;
  UnheardWork unheard;
  const auto log = co_await kind_of(journal).describe(seams, journal, unheard);
  if (!log && log.error().code() == ErrorCode::kNotFound) {
    diagnosis.warning("log", subject, log.error().text(),
                      "the first start of your program makes the journal; or correct its address");
    co_return;
  }
  if (!log) {
    diagnosis.problem("log", subject, log.error().text(),
                      "run this as the user of your program; `varve log verify` tells more");
    co_return;
  }
  diagnosis.fine("log", subject, fmt::format("committed up to txid {}", (*log)->end().txid.value));
  const Result<TxId> image = co_await find_start_image(seams, journal, **log);
  if (image && has_images_elsewhere(leader, **log, *image)) co_return;
  if (image)
    judge_checkpoints(subject, **log, *image, diagnosis);
  else
    diagnosis.unknown("checkpoint", subject, image.error().text());
}

// What `varve doctor` finds out about a passive store.

constexpr std::chrono::seconds kStoreCheckTimeout{30};

Task<Result<std::vector<std::string>>> stall_risks_of(Seams seams, StoreAddress address) {
  Result<kj::Own<AsyncStore>> store = co_await open_store(seams, address);
  if (!store) co_return fail(store.error());
  const auto request = [&store] { return (*store)->stall_risks(); };
  co_return co_await with_retries<std::vector<std::string>>(seams, **store, request);
}

// Writes only to the folder "probe".
Task<void> check_passive_store(Seams seams, StoreAddress address, Diagnosis& diagnosis) {
  const std::string subject = to_string(address);
  StoreFitness fitness(seams, address);
  const Result<void> examined =
      co_await within<void>(seams.clock, kStoreCheckTimeout, fitness.examine(), "racing creates");
  const std::vector<std::string> problems = fitness.problems();
  for (const std::string& problem : problems)
    diagnosis.problem("store", subject, problem,
                      "repair the store, or move the journal: see operating/stores.md");
  if (!examined) {
    diagnosis.unknown("store", subject, examined.error().text());
    co_return;
  }
  if (problems.empty() && address.scheme == "file")
    diagnosis.fine("store", subject, "its mount has no option that is known to be unsafe");
  else if (problems.empty())
    diagnosis.fine(
        "store", subject,
        "it has passed each test of conditional writes; no probe shows whether it syncs");

  const Result<std::vector<std::string>> risks = co_await within<std::vector<std::string>>(
      seams.clock, kStoreCheckTimeout, stall_risks_of(seams, address), "asking for its servers");
  if (!risks) {
    diagnosis.unknown("store layout", subject, risks.error().text());
    co_return;
  }
  for (const std::string& risk : *risks)
    diagnosis.warning("store layout", subject, risk,
                      "guarantees.md says how long a silent server then stops commits");
}

using Microseconds = Diagnosis::Duration;

constexpr std::chrono::seconds kCatchUpTimeout{3};

// Gathers the facts, and leaves their judgement to judge_cluster().
class ClusterCheck {
 public:
  ClusterCheck(Seams seams, JournalUrl journal, Diagnosis& diagnosis)
      : seams_(seams), journal_(std::move(journal)), diagnosis_(diagnosis) {}

  Task<std::chrono::milliseconds> run() {
    state_.subject = journal_.name.empty() ? "the journal" : journal_.name;
    if (kind_of(journal_).traits().has_nodes) co_await check_names(journal_.hosts);
    if (!journal_.store.scheme.empty())
      co_await check_passive_store(seams_, journal_.store, diagnosis_);
    if (journal_.archive) co_await check_passive_store(seams_, *journal_.archive, diagnosis_);
    state_.elects = replicas_meet_at(journal_);
    co_await try_cluster();
    if (!state_.elects)
      co_await check_directory_journal(seams_, journal_, state_.found.leader(), diagnosis_);
    // The other checks would only tell of the missing leader, and advise to start one.
    const std::optional<Error> ended = co_await find_ending(seams_, journal_, state_.found);
    if (ended) {
      diagnosis_.problem("closed", state_.subject, ended->text(),
                         "nothing needs repair: name the new journal in the profile and in "
                         "VARVE_JOURNAL; `varve journal close --remove` removes this one");
      co_return lease_of(state_.found.configuration);
    }
    co_await check_names(state_.found.addresses());
    state_.trust = co_await survey_trust(seams_, servers_that_answer());
    state_.now_s = static_cast<std::int64_t>(seams_.clock.wall_us() / 1'000'000);
    judge_cluster(state_, diagnosis_);
    const std::vector<WorkFinding> lost =
        co_await find_lost_backups(seams_, journal_, state_.found);
    for (const WorkFinding& backup : lost) diagnosis_.background(state_.subject, backup);
    co_return lease_of(state_.found.configuration);
  }

 private:
  std::vector<ServerTrust> servers_that_answer() const {
    std::vector<ServerTrust> servers;
    for (const NodeFinding& node : state_.found.nodes)
      if (node.answers) servers.push_back({node.address, node.address});
    for (const ClientWay& way : state_.ways)
      if (way.end == ClientWay::End::kOpen)
        servers.push_back({"replica " + way.replica.name, way.replica.address});
    return servers;
  }

  // Waits some seconds for the test record and for the next tries of the standbys (protocol R93).
  Task<void> try_cluster() {
    ClusterSurvey survey(seams_, journal_);
    co_await survey.begin();
    StandbyProof proof(survey.first());
    const std::chrono::nanoseconds began = seams_.clock.now();
    while (true) {
      state_.found = survey.now();
      const std::chrono::seconds patience = note_standbys(proof);
      if (seams_.clock.now() - began >= patience) break;
      co_await survey.when_changed().exclusiveJoin(seams_.clock.after(kCatchUpTimeout));
    }
    state_.ways = co_await try_client_ways(seams_, state_.found.replicas);
  }

  // Returns for how long a better result may still come. An unfit replica has its own finding.
  std::chrono::seconds note_standbys(StandbyProof& proof) {
    const ReplicaFindings& found = state_.found;
    std::chrono::seconds patience{0};
    if (found.hearing > 0 && !found.lagging.empty()) patience = kTestRecordTimeout;
    state_.standbys.clear();
    if (found.leader() == nullptr) return patience;
    for (const FoundReplica& replica : found.replicas) {
      if (replica.info.role != wire::ReplicaRole::kStandby) continue;
      const StandbyProof::Verdict verdict = proof.judge(found, replica, found.redundancy());
      if (verdict.end == StandbyProof::End::kAwaited) patience = kStandbyProofTimeout;
      if (verdict.end < StandbyProof::End::kAwaited) patience = std::max(patience, kCatchUpTimeout);
      state_.standbys.emplace_back(replica.info.name, verdict);
    }
    return patience;
  }

  Task<void> check_names(std::vector<std::string> nodes) {
    KnownAddresses* resolver = KnownAddresses::of(seams_.network);
    std::map<std::string, std::pair<KnownAddresses::Addresses, Microseconds>> found;
    for (const std::string& node : nodes) {
      const HostPort host = parse_host_port(node).value_or(HostPort{});
      if (host.is_ip_address()) note_address(host.host);
      if (resolver == nullptr || host.host.empty() || host.is_ip_address()) continue;
      if (!names_.insert(host.host).second) continue;
      const auto began = seams_.clock.now();
      auto ips = co_await resolver->find(host.host);
      if (!ips) {
        diagnosis_.problem("name", host.host, ips.error().text(),
                           "put the name into DNS, or into /etc/hosts of all machines");
        continue;
      }
      for (const std::string& ip : *ips) note_address(ip);
      found[host.host] = {std::move(*ips),
                          std::chrono::duration_cast<Microseconds>(seams_.clock.now() - began)};
    }
    for (const auto& [name, answer] : found)
      diagnosis_.name(name, answer.first, answer.second, only_loopback_);
  }

  void note_address(const std::string& ip) {
    only_loopback_ = only_loopback_ && HostPort{ip}.is_loopback();
  }

  Seams seams_;
  const JournalUrl journal_;
  Diagnosis& diagnosis_;
  ClusterState state_;
  std::set<std::string> names_;  // that were looked up
  bool only_loopback_ = true;
};

}  // namespace

Task<std::chrono::milliseconds> check_cluster(Seams seams, JournalUrl journal,
                                              Diagnosis& diagnosis) {
  ClusterCheck check(seams, std::move(journal), diagnosis);
  co_return co_await check.run();
}

}  // namespace varve
