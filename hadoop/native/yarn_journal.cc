#include "hadoop/native/yarn_journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/loop/loop_thread.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "hadoop/native/operation_reader.h"
#include "hadoop/native/state_changes.h"
#include "journal/admin/quorum_format.h"
#include "journal/admin/quorum_survey.h"
#include "journal/admin/reign_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "journal/lease_setting.h"
#include "library/replica/options.h"
#include "library/rm/documents.h"

namespace varve::hadoop {
namespace {

QuorumGauges gauges_of(const ReplicaFindings& findings, const std::string& name) {
  const Redundancy copies = findings.redundancy();
  QuorumGauges gauges;
  for (const Member& member : findings.configuration.members) {
    if (member.role == MemberRole::kLearner) continue;
    ++gauges.voters;
    if (!copies.is_sound(member)) continue;
    ++gauges.sound_voters;
    if (findings.answer_of(member)->state->node_name == name) gauges.node_votes = true;
  }
  if (gauges.sound_voters == 0 || copies.why_it_stops()) {
    gauges.survivable_failures = -1;
  } else if (!copies.why_no_voter_may_fail()) {
    const auto spare = static_cast<std::int64_t>(gauges.sound_voters - (gauges.voters / 2 + 1));
    gauges.survivable_failures = gauges.voters == 2 ? 1 : spare;
  }
  return gauges;
}

LoopThread::Options loop_for_format(const TlsFiles& tls) {
  return {.name = "varve-format", .seams = {.disk_threads = 1, .worker_threads = 1}, .tls = tls};
}

Task<Result<void>> find_formatted(Seams seams, JournalUrl url) {
  const QuorumFindings found = co_await survey_quorum(seams, url, std::chrono::seconds(5));
  const auto is_blank = [](const NodeFinding& node) {
    if (!node.state) return node.has_none;
    return node.state->promised.value == 0 && node.state->end() == node.state->start.position;
  };
  if (std::ranges::all_of(found.nodes, is_blank) &&
      std::ranges::any_of(found.nodes, &NodeFinding::has_none))
    co_return fail(ErrorCode::kNotFound, "the nodes have no journal " + url.name);
  co_return ok();
}

}  // namespace

Result<std::string> StoreCalls::ask(std::string request, std::chrono::seconds limit,
                                    const std::stop_token& stop) {
  struct Answer {
    std::mutex mutex;
    std::condition_variable_any given;
    std::optional<std::string> bytes;
  };
  const auto answer = std::make_shared<Answer>();
  const std::uint64_t number = add(std::exchange(request, {}), [answer](std::string bytes) {
    const std::lock_guard lock(answer->mutex);
    answer->bytes = std::move(bytes);
    answer->given.notify_one();
  });
  {
    std::unique_lock lock(answer->mutex);
    answer->given.wait_for(lock, stop, limit, [&] { return answer->bytes.has_value(); });
    if (std::optional<std::string>& bytes = answer->bytes) return std::move(*bytes);
  }
  const std::lock_guard lock(mutex_);
  waiting_.erase(number);
  if (stop.stop_requested()) return fail(ErrorCode::kIo, "the store is being closed");
  return fail(ErrorCode::kIo, fmt::format("no answer within {} s", limit.count()));
}

void StoreCalls::tell(const std::string& request, const std::function<void()>& answered) {
  add(request, [answered](const std::string&) { answered(); });
}

std::uint64_t StoreCalls::add(const std::string& request, Answered answered) {
  const std::lock_guard lock(mutex_);
  waiting_.emplace(++last_number_, std::move(answered));
  requests_.number(last_number_).bytes(request);
  arrived_.notify_one();
  return last_number_;
}

std::string StoreCalls::take() {
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, std::chrono::milliseconds(100), [this] { return requests_.size() > 0; });
  return requests_.take();
}

void StoreCalls::answer(std::uint64_t number, std::string answer) {
  std::unique_lock lock(mutex_);
  const auto waiting = waiting_.extract(number);
  lock.unlock();
  if (waiting) waiting.mapped()(std::move(answer));
}

Result<std::unique_ptr<QuorumWatch>> QuorumWatch::start(const JournalUrl& url,
                                                        const TlsFiles& tls) {
  ASSIGN_OR_RETURN(
      auto loop,
      LoopThread::start({.name = "varve-watch",
                         .seams = {.disk_threads = 1, .worker_threads = 1, .longest_spin = {}},
                         .tls = tls}));
  auto watch = std::make_unique<QuorumWatch>(std::move(loop));
  TRY(watch->loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
    watch->survey_ = survey_replicas(watch->loop_->seams(), url, SurveyProof::kNotNeeded);
    return ok();
  }));
  return watch;
}

QuorumWatch::~QuorumWatch() {
  (void)loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    survey_ = nullptr;
    return ok();
  });
}

Result<QuorumGauges> QuorumWatch::gauges(const std::string& node) {
  return loop_->ask<QuorumGauges>([&]() -> kj::Promise<Result<QuorumGauges>> {
    return Result<QuorumGauges>(gauges_of(survey_->findings(), node));
  });
}

Result<void> QuorumWatch::keep_lease(std::chrono::milliseconds lease) {
  return loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
    const ReplicaFindings findings = survey_->findings();
    const FoundReplica* leader = findings.leader();
    if (leader == nullptr) return Result<void>(fail(ErrorCode::kBusy, "nobody leads"));
    if (lease_of(findings.configuration) == lease) return ok();
    return set_lease(loop_->seams(), findings.identity(), leader->node, lease);
  });
}

YarnJournal::YarnJournal(YarnSettings settings)
    : settings_(std::move(settings)), watch_(events_, settings_.pause_max) {
  settings_.options.log = [this](LogLevel level, std::string_view line) {
    events_.log(level, line);
  };
  settings_.options.stores = [calls = store_calls_](const StoreAddress& address) {
    return open_java_store(calls, address);
  };
  settings_.node.log = settings_.options.log;
  settings_.roles.active = [this](Reign reign) { watch_.on_active(std::move(reign)); };
  settings_.roles.standby = [this](const Error& why) { watch_.on_standby(why); };
}

Result<std::unique_ptr<YarnJournal>> YarnJournal::open(std::string_view settings) {
  ASSIGN_OR_RETURN(YarnSettings read, YarnSettings::read(settings));
  TRY(check_options(read.options));
  TRY(parse_journal_url(read.options.journal));
  std::unique_ptr<YarnJournal> journal(new YarnJournal(std::move(read)));
  if (!journal->settings_.node.listen.empty()) {
    ASSIGN_OR_RETURN(journal->node_, EmbeddedNode::start(journal->settings_.node));
  }
  return journal;
}

Result<void> YarnJournal::format() {
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(settings_.options.journal));
  ASSIGN_OR_RETURN(const auto loop, LoopThread::start(loop_for_format(settings_.options.tls)));
  TRY(loop->ask<Configuration>([&]() -> kj::Promise<Result<Configuration>> {
    return format_quorum(loop->seams(), url, {.lease = settings_.lease},
                         settings_.options.quorum_patience);
  }));
  return ok();
}

Result<void> YarnJournal::check_is_formatted() {
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(settings_.options.journal));
  ASSIGN_OR_RETURN(const auto loop, LoopThread::start(loop_for_format(settings_.options.tls)));
  return loop->ask<void>(
      [&]() -> kj::Promise<Result<void>> { return find_formatted(loop->seams(), url); });
}

Result<void> YarnJournal::follow() {
  if (following_) return ok();
  state_.reset();
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(settings_.options.journal));
  if (!quorum_ && kind_of(url).traits().has_nodes) {
    ASSIGN_OR_RETURN(quorum_, QuorumWatch::start(url, settings_.options.tls));
  }
  ASSIGN_OR_RETURN(auto replica, Replica::start(settings_.options, settings_.roles, state_));
  const std::lock_guard lock(mutex_);
  if (closed_) return fail(ErrorCode::kClosed, "the journal is closed");
  replica_ = std::move(replica);
  TRY(start_thread([this] {
    gate_ = std::make_unique<ReignGate>(*replica_, events_);
    if (settings_.roles.elector != ReplicaOptions::Elector::kLeases) return;
    watching_ = std::jthread([this](const std::stop_token& stop) { watch_.run(*replica_, stop); });
  }));
  following_ = true;
  return ok();
}

Result<void> YarnJournal::check_following() const {
  if (following_) return ok();
  return fail(ErrorCode::kBusy, "the journal is not open yet");
}

Result<Epoch> YarnJournal::lead() {
  TRY(check_following());
  ASSIGN_OR_RETURN(const Reign reign, replica_->lead());
  return reign.epoch();
}

Result<void> YarnJournal::step_down(Epoch reign) {
  TRY(check_following());
  return leads_in(replica_->status(), reign) ? replica_->step_down() : ok();
}

Result<void> YarnJournal::resign(Epoch reign) {
  TRY(check_following());
  if (!leads_in(replica_->status(), reign)) return ok();
  return replica_->resign("the ResourceManager could not become active");
}

Result<void> YarnJournal::submit(Epoch reign, std::uint64_t number, std::string_view operations) {
  TRY(check_following());
  return with_transaction(operations, [&](Bytes bytes) { gate_->submit(reign, number, bytes); });
}

Result<View> YarnJournal::all_applied() {
  TRY(check_following());
  return replica_->view(AtLeast{replica_->status().applied, settings_.options.quorum_patience});
}

Result<std::string> YarnJournal::document(const std::string& name) {
  ASSIGN_OR_RETURN(const View now, all_applied());
  return original_of_document(now.as<RmView>(), name);
}

Result<void> YarnJournal::keep_lease() {
  TRY(check_following());
  return quorum_ && settings_.lease.count() > 0 ? quorum_->keep_lease(settings_.lease) : ok();
}

Result<std::vector<std::string>> YarnJournal::changes() {
  ASSIGN_OR_RETURN(View now, all_applied());
  if (now.state() == shown_.state()) return std::vector<std::string>();
  auto pieces = state_changes(shown_.state() ? &shown_.as<RmView>() : nullptr, now.as<RmView>());
  shown_ = std::move(now);
  return pieces;
}

Result<std::string> YarnJournal::gauges() {
  TRY(check_following());
  const Status status = replica_->status();
  const View view = replica_->view();
  FieldWriter out;
  out.number(status.failure.empty())
      .number(status.applied.value)
      .number(status.behind.transactions);
  out.number(view.as<RmView>().applications.size()).number(view.as<RmView>().tokens.size());
  out.number(status.checkpoint.transactions_since).number(status.checkpoint.failed);
  out.number(status.backup.age.count()).number(status.backup.failed);
  out.number(std::ranges::count(status.background, BackgroundWork::State::kFailing,
                                &BackgroundWork::state));
  if (quorum_) {
    ASSIGN_OR_RETURN(const QuorumGauges copies, quorum_->gauges(settings_.node.name));
    out.number(node_ && copies.node_votes).number(copies.voters).number(copies.sound_voters);
    out.number(copies.survivable_failures).number(status.copies.arbiter_ready);
  }
  return out.take();
}

Result<std::string> YarnJournal::active() {
  TRY(check_following());
  ASSIGN_OR_RETURN(const ActiveReplica leader, replica_->active());
  return leader.name;
}

Result<std::chrono::milliseconds> YarnJournal::lease() {
  TRY(check_following());
  return replica_->status().lease;
}

Result<void> YarnJournal::close() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(closed_, true)) return ok();
  watching_.request_stop();
  const Result<void> closed = replica_ ? replica_->close() : ok();
  if (node_) TRY(node_->stop());
  return closed;
}

}  // namespace varve::hadoop
