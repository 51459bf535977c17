#include "journal/kinds/replica_survey.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "journal/admin/reign_transfer.h"
#include "journal/heartbeats/heartbeat_board.h"
#include "journal/kinds/journal_kind.h"
#include "journal/quorum/status/replica_watch.h"
#include "store/store_address.h"

namespace varve {
namespace {

class NodeSurvey final : public ReplicaSurvey {
 public:
  NodeSurvey(Seams seams, JournalUrl url, SurveyProof proof)
      : seams_(seams),
        watch_(seams, std::move(url),
               proof == SurveyProof::kNotNeeded ? WatchFor::kLeader : WatchFor::kHealth) {}

  kj::Promise<void> when_changed() override { return watch_.when_changed(); }
  bool has_heard_all() const override { return watch_.has_heard_all(); }
  ReplicaFindings findings() const override { return watch_.findings(); }

  Task<Result<void>> transfer(FoundReplica asked, std::string to) override {
    return transfer_reign(seams_, findings().identity(), asked.node, std::move(to));
  }
  Task<Result<std::string>> order(FoundReplica asked, wire::ReplicaOrder order,
                                  std::chrono::nanoseconds patience) override {
    return order_replica(seams_, findings().identity(), asked.node, order, patience);
  }

  Task<Result<void>> pause(std::uint32_t seconds) override {
    constexpr std::chrono::seconds kWriterTimeout{4};
    while (findings().leader() == nullptr && !has_heard_all()) co_await when_changed();
    const std::chrono::nanoseconds until = seams_.clock.now() + kWriterTimeout;
    while (true) {
      const ReplicaFindings found = findings();
      if (found.leader() == nullptr)
        co_return fail(
            found.lack_of_leader().within("only the leader can do this (see `varve ha transfer`)"));
      const Result<void> paused =
          co_await pause_elections(seams_, found.identity(), found.leader()->node, seconds);
      // A node that has just started may list the leader before its writer has connected.
      if (paused || paused.error().code() != ErrorCode::kNotFound || seams_.clock.now() >= until)
        co_return paused;
      co_await seams_.clock.after(std::chrono::milliseconds(100));
    }
  }

 private:
  Seams seams_;
  ReplicaWatch watch_;
};

class HeartbeatSurvey final : public ReplicaSurvey {
 public:
  HeartbeatSurvey(Seams seams, NotePlace place, SurveyProof proof)
      : seams_(seams), board_(seams, std::move(place)), proof_(proof) {
    tasks_.add(read_on());
  }

  kj::Promise<void> when_changed() override { return changed_.wait(); }

  bool has_heard_all() const override {
    const auto is_in_doubt = [this](const auto& known) {
      return board_.is_there(known.second) && !lives(known.second);
    };
    return problem_ || (has_read_ && std::ranges::none_of(board_.notes(), is_in_doubt));
  }

  ReplicaFindings findings() const override {
    ReplicaFindings found;
    found.journal = to_string(board_.place().store);
    found.configuration.pause_seconds = board_.pause().seconds;
    for (const SeenHeartbeat* heard : board_.replicas()) {
      if (!lives(*heard)) continue;
      // A replica writes a note only where it has found its journal.
      found.namespace_id = heard->note.namespace_id;
      found.is_certain = true;
      wire::ReplicaInfo replica = heard->note.replica;
      if (found.find(replica.name) != nullptr && replica.problem.empty() && !replica.is_engine)
        replica.problem = "this name is used twice: give each replica its own name";
      found.replicas.push_back({std::move(replica), ""});
    }
    for (wire::ReplicaInfo& replica : board_.away())
      if (found.find(replica.name) == nullptr) found.gone.push_back(std::move(replica));
    if (const SeenHeartbeat* writer = board_.writer(); writer != nullptr && board_.place().elects)
      found.configuration.lease_ms = static_cast<std::uint32_t>(writer->note.lease.count());
    found.no_leader = why_no_leader(found);
    found.hearing = found.no_leader ? 0 : 1;  // the store is the only voter
    return found;
  }

  Task<Result<void>> transfer(FoundReplica asked, std::string to) override {
    OperatorRequest wish;
    wish.to = std::move(to);
    CO_TRY(co_await ask(std::move(asked), std::move(wish), kAnswerTimeoutMin));
    co_return ok();
  }
  Task<Result<std::string>> order(FoundReplica asked, wire::ReplicaOrder order,
                                  std::chrono::nanoseconds patience) override {
    return ask(std::move(asked), OperatorRequest{.order = order}, patience);
  }

  Task<Result<void>> pause(std::uint32_t seconds) override {
    while (!has_read_ && !problem_) co_await when_changed();
    if (problem_) co_return fail(*problem_);
    if (board_.notes().empty()) co_return fail(no_notes());
    if (seconds == 0) co_return co_await board_.remove(kPauseObject);
    const ElectionPause pause{seams_.random.next(), seconds};
    // A replica may be about to remove an older pause, and no store removes on a condition.
    for (bool replaces = board_.pause().seconds > 0;; replaces = true) {
      const std::chrono::nanoseconds ends_at = seams_.clock.now() + std::chrono::seconds(seconds);
      CO_TRY(co_await board_.write(kPauseObject, encode(pause)));
      // Wait until each replica has had time to read the pause.
      co_await seams_.clock.after(replaces ? longest_lease() : longest_lease() / 2);
      for (int reads = 0; reads < 2; ++reads) co_await when_changed();  // one was under way
      if (problem_) co_return fail(*problem_);
      if (board_.pause().seconds > 0 || seams_.clock.now() >= ends_at) co_return ok();
    }
  }

 private:
  static constexpr std::uint64_t kOrderRenewedAfterNotes = 8;
  static constexpr std::chrono::seconds kFailingMax{2};
  static constexpr std::chrono::seconds kAnswerTimeoutMin{5};

  Task<void> read_on() {
    std::chrono::nanoseconds read_at = seams_.clock.now();
    while (true) {
      const Result<void> read = co_await board_.read_all();
      if (read) {
        has_read_ = true;
        read_at = seams_.clock.now();
        problem_.reset();
      } else if (read.error().code() != ErrorCode::kIo ||
                 seams_.clock.now() - read_at >= kFailingMax) {
        problem_ = read.error();
      }
      changed_.raise();
      co_await seams_.clock.after(board_.poll_interval());
    }
  }

  bool lives(const SeenHeartbeat& heard) const {
    return board_.is_there(heard) && (heard.has_changed || proof_ == SurveyProof::kNotNeeded);
  }

  std::chrono::milliseconds longest_lease() const {
    std::chrono::milliseconds lease{0};
    for (const auto& [process, heard] : board_.notes()) lease = std::max(lease, heard.note.lease);
    return lease;
  }

  // Without elections, a command writes no notes. The code kBusy says that such a writer may be
  // running.
  Error why_none_reports(const ReplicaFindings& found) const {
    const SeenHeartbeat* last = board_.writer();
    if (last != nullptr && !last->note.left && !last->note.replica.name.empty())
      return {ErrorCode::kBusy,
              fmt::format("{} writes no heartbeat to {}: its process was killed, is frozen, or is "
                          "starting again",
                          last->note.replica.name, found.journal)};
    const std::string stopped = last == nullptr || !last->note.left || found.gone.empty()
                                    ? ""
                                    : fmt::format("{} has stopped, and ", last->note.replica.name);
    return {ErrorCode::kBusy,
            fmt::format("{}no replica writes heartbeats to {}. A replica that is still "
                        "loading writes none: see `varve log stat`",
                        stopped, found.journal)};
  }

  Error no_notes() const {
    return {ErrorCode::kNotFound,
            fmt::format("no replica is running on {}", to_string(board_.place().store))};
  }

  std::optional<Error> why_no_leader(const ReplicaFindings& found) const {
    if (problem_) return problem_;
    if (!has_read_) return Error(ErrorCode::kIo, found.journal + " has not answered yet");
    const SeenHeartbeat* writer = board_.writer();
    if (writer != nullptr && writer->note.is_active() && lives(*writer)) {
      if (!writer->note.replica.name.empty()) return std::nullopt;
      return Error(
          ErrorCode::kBusy,
          "a writer is alive that is no replica; replicas start an election when it has ended");
    }
    if (!has_heard_all())
      return Error(ErrorCode::kBusy,
                   "the heartbeat object of an active replica has not changed yet");
    // Without elections, a command leads without a note.
    if (!board_.place().elects && board_.claimed().value > 0 && writer == nullptr &&
        !found.replicas.empty())
      return Error(ErrorCode::kBusy,
                   fmt::format("the writer of epoch {} has no heartbeat: it has ended, or it is a "
                               "command",
                               board_.claimed().value));
    if (!found.replicas.empty()) return found.why_none_stands();
    return board_.place().elects ? no_notes() : why_none_reports(found);
  }

  Task<Result<std::string>> ask(FoundReplica asked, OperatorRequest wish,
                                std::chrono::nanoseconds patience) {
    if (!board_.notes().contains(asked.info.id))
      co_return fail(ErrorCode::kClosed, fmt::format("{} is gone", asked.info.name));
    const HeartbeatObject note = board_.notes().at(asked.info.id).note;
    wish.id = seams_.random.next() | 1;
    wish.asked = asked.info.id;
    wish.counter = note.counter;
    CO_TRY(co_await board_.write(kOperatorRequestObject, encode(wish)));
    Result<std::string> answer = co_await answer_to(wish, note, patience);
    // A failed removal does no harm: a replica grants a wish only once, and only while it is
    // recent.
    [[maybe_unused]] const Result<void> removed = co_await board_.remove(kOperatorRequestObject);
    co_return answer;
  }

  Task<Result<std::string>> answer_to(OperatorRequest wish, HeartbeatObject asked,
                                      std::chrono::nanoseconds patience) {
    const auto until = seams_.clock.now() + patience + 6 * asked.lease;
    bool may_have_it = !wish.order;
    while (seams_.clock.now() < until) {
      co_await when_changed();
      const auto heard = board_.notes().find(wish.asked);
      if (heard == board_.notes().end()) break;
      const HeartbeatObject& note = heard->second.note;
      if (note.wish == wish.id && note.refusal) co_return fail(note.refusal->error());
      if (note.wish == wish.id) co_return note.answer;
      if (!board_.is_there(heard->second)) break;
      may_have_it = may_have_it || note.replica.readiness.has_order;
      if (!may_have_it && note.counter >= asked.counter + (3 * kOrderRenewedAfterNotes))
        co_return fail(
            ErrorCode::kRefused,
            fmt::format("{} does not take the order, which it may be unable to read: see "
                        "its log, and run this as the replicas' user",
                        asked.replica.name));
      // Renew an order now and then. The replica may be busy with another order for a long time,
      // and afterwards ignores any wish that was written meanwhile.
      if (!wish.order || note.counter < wish.counter + kOrderRenewedAfterNotes) continue;
      wish.counter = note.counter;
      [[maybe_unused]] const Result<void> again =
          co_await board_.write(kOperatorRequestObject, encode(wish));
    }
    co_return fail(ErrorCode::kIo, fmt::format("{}{} does not answer",
                                               wish.order ? "" : "transfer: ", asked.replica.name));
  }

  Seams seams_;
  HeartbeatBoard board_;
  const SurveyProof proof_;
  bool has_read_ = false;
  std::optional<Error> problem_;
  Signal changed_;
  Tasks tasks_;  // destroyed first
};

}  // namespace

bool replicas_meet_at(const JournalUrl& url) {
  return url.elects || kind_of(url).traits().elects;
}

kj::Own<ReplicaSurvey> survey_replicas(Seams seams, JournalUrl url, SurveyProof proof) {
  const KindTraits traits = kind_of(url).traits();
  if (traits.has_nodes) return kj::heap<NodeSurvey>(seams, std::move(url), proof);
  NotePlace place{.store = traits.has_files ? directory_address(url.path) : url.store,
                  .elects = replicas_meet_at(url),
                  .has_one_process = traits.own_directory};
  return kj::heap<HeartbeatSurvey>(seams, std::move(place), proof);
}

}  // namespace varve
