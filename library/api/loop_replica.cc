// The life of a LoopReplica: its threads, its start and its end.
#include "library/api/loop_replica.h"

#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/real/control_groups.h"
#include "base/real/descriptors.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "journal/kinds/journal_kind.h"
#include "library/replica/backup_thread.h"
#include "library/replica/host_meter.h"
#include "library/replica/memory_journal.h"
#include "library/replica/query_threads.h"
#include "library/replica/reign_door.h"
#include "library/state/apply/apply_scope.h"
#include "library/state/program/member_check.h"
#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/state_machine.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApplyHangTime{3};

void watch_apply(const std::stop_token& stop, const StateMachine& machine, const LogSink& log) {
  ::pthread_setname_np(::pthread_self(), "varve-watchdog");
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  TxId seen;
  TxId logged;
  while (!never.wait_for(lock, stop, kApplyHangTime, [&stop] { return stop.stop_requested(); })) {
    const TxId now = ApplyScope::txid_of(machine);
    if (std::exchange(seen, now) == now && now != TxId() && std::exchange(logged, now) != now)
      log(LogLevel::kWarning,
          fmt::format("apply() has not returned from transaction {} for {} s; if it hangs, see "
                      "docs/operating/failures.md",
                      now.value, kApplyHangTime.count()));
  }
}

// Logs the txid at which apply() hangs. The loop cannot do that, so this has a thread of its own.
//
// The machine must outlive the thread. `log` must allow a second thread.
Result<std::jthread> start_apply_watchdog(const StateMachine& machine, LogSink log) {
  std::jthread thread;
  TRY(start_thread(
      [&] { thread = std::jthread(watch_apply, std::cref(machine), std::move(log)); }));
  return thread;
}

constexpr const char* kLoopName = "varve-loop";
constexpr std::chrono::milliseconds kCancelLookInterval{50};
constexpr std::chrono::milliseconds kLastAnswerMax{1200};

// Several threads log, and none of them tests the sink first.
Options with_shared_log(Options options) {
  if (!options.log) options.log = [](LogLevel, std::string_view) {};
  options.log = one_line_at_a_time(std::move(options.log));
  return options;
}

ReplicaOptions with_connections_that_fit(ReplicaOptions roles, const LogSink& log) {
  if (!roles.listen.empty())
    roles.connections_max =
        connections_that_fit(roles.connections_max, DescriptorShare::kMainListener, log);
  return roles;
}

}  // namespace

// --- The start ---

Result<std::unique_ptr<LoopReplica>> LoopReplica::start_with(Options options, ReplicaOptions roles,
                                                             StateMachine& machine,
                                                             ServiceHooks host,
                                                             const std::stop_token& cancel) {
  if (options.writer_name.empty()) options.writer_name = roles.name;
  TRY(check_options(options));
  TRY(check_members(machine));
  if (options.store_lease.count() == 0) options.store_lease = options.election_timeout;
  TRY(place_in_memory(options));
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(options.journal));
  TRY(check_replica_options(options, roles, url));
  ASSIGN_OR_RETURN(std::string images, image_path(options));
  std::unique_ptr<LoopReplica> replica;
  TRY(start_thread([&] {
    replica = std::make_unique<LoopReplica>(std::move(options), std::move(roles), machine);
  }));
  replica->host_ = std::move(host);
  replica->cancel_ = cancel;
  TRY(replica->start(images, url));
  return replica;
}

LoopReplica::LoopReplica(Options options, ReplicaOptions roles, StateMachine& machine)
    : options_(with_shared_log(std::move(options))),
      roles_(with_connections_that_fit(std::move(roles), options_.log)),
      machine_(machine) {}

Result<void> LoopReplica::start(const std::string& image_path, const JournalUrl& url) {
  LoopThread::Options loop{.name = kLoopName, .seams = {}, .tls = options_.tls};
  loop.seams.worker_threads = options_.image_threads;
  loop.seams.log = options_.log;
  loop.seams.stores = options_.stores;
  // Spinning for a disk's thread pays. Spinning for nodes would take the processors from the nodes
  // that run on this machine.
  if (kind_of(url).traits().far_away) loop.seams.longest_spin = std::chrono::nanoseconds(0);
  if (!options_.backup.empty()) {
    ASSIGN_OR_RETURN(backup_, BackupThread::start(options_));
  }
  ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
  ASSIGN_OR_RETURN(watchdog_, start_apply_watchdog(machine_, options_.log));
  TRY(loop_->ask<void>([&] { return open_replica(image_path, url); }));
  pulse_.emplace(*loop_, [this] { note_beat(); });
  for (unsigned thread = 0; io_threads_ != nullptr && thread < io_threads_->count(); ++thread)
    if (thread != IoThreads::kLoop) io_pulses_.emplace_back(io_threads_->loop_of(thread));
  if (backup_) backup_->begin([this] { return status().role == Status::Role::kActive; });
  return ok();
}

Task<Result<void>> LoopReplica::open_replica(std::string image_path, JournalUrl url) {
  const Seams seams = loop_->seams();
  move_wall_clock({});
  door_ = std::make_shared<ReignDoor>(
      ReignDoor::Calls{std::bind_front(&LoopReplica::submit_in_reign, this),
                       std::bind_front(&LoopReplica::view_in_reign, this),
                       std::bind_front(&LoopReplica::resign_in_reign, this)});
  watches_ = std::make_unique<Watches>(
      seams.clock, [this](std::function<void()> work) { loop_->post(std::move(work)); },
      [this] {
        return has_core() && !replica_->changes().is_closed() ? &replica_->changes() : nullptr;
      });
  const unsigned io_count = roles_.io_threads.value_or(io_threads_for(usable_resources().cores));
  // Also on a small machine: the JSON of a crowd would delay each commit, and the leader lease.
  const bool adds_one_for_http = io_count == 0 && !roles_.io_threads && host_.http != nullptr;
  if (!roles_.listen.empty() || host_.http != nullptr)
    io_threads_ = std::make_unique<RealIoThreads>(*loop_, adds_one_for_http ? 1 : io_count,
                                                  adds_one_for_http);
  RoleEvents events;
  events.active = [this](Epoch epoch, std::shared_ptr<const ReignHold> hold) {
    reign_ = Reign(epoch, std::move(hold), door_);
    if (roles_.active) callbacks_.post([this, reign = reign_] { roles_.active(reign); });
  };
  events.standby = [this](const Error& why, RoleEvents::Stopped stopped) {
    callbacks_.post([this, why, stopped = std::move(stopped)] { call_standby(why, stopped); });
  };
  events.beside_standby = [this](std::function<void()> work) { callbacks_.post(std::move(work)); };
  auto threads = kj::heap<QueryThreads>(seams, loop_->mailbox(), roles_.query_threads);
  auto call_threads = kj::heap<QueryThreads>(seams, loop_->mailbox(), roles_.query_threads);
  HostMeter meter;
  CO_TRY(
      start_thread([&] { meter = real_host_meter(loop_->mailbox(), options_, url, image_path); }));
  const ReplicaParts parts{options_,
                           roles_,
                           std::move(url),
                           std::move(image_path),
                           queue_,
                           published_,
                           machine_,
                           std::move(events),
                           [this] { return backup_status(); },
                           threads.get(),
                           &leader_queue_,
                           host_,
                           call_threads.get(),
                           door_,
                           std::move(meter),
                           io_threads_.get()};
  kj::Promise<Result<StartedReplica>> starting = start_standby(seams, parts);
  if (cancel_.stop_possible()) starting = starting.exclusiveJoin(until_cancelled(seams.clock));
  CO_ASSIGN_OR_RETURN(StartedReplica started, co_await kj::mv(starting));
  name_ = std::move(started.name);
  address_ = std::move(started.address);
  port_ = started.port;
  if (TlsNetwork* tls = loop_->tls(); tls != nullptr && port_ != 0)
    tls->own_addresses = [address = address_] { return std::vector{address}; };
  kj::Own<ServingReplica> replica = started.replica.attach(kj::mv(threads), kj::mv(call_threads));
  if (host_.is_engine) CO_TRY(co_await replica->core().lead());
  last_images_ = replica->core().rescue().last_images();
  replica_ = kj::mv(replica);
  co_return ok();
}

Task<Result<StartedReplica>> LoopReplica::until_cancelled(Clock& clock) {
  while (!cancel_.stop_requested()) co_await clock.after(kCancelLookInterval);
  co_return fail(ErrorCode::kClosed, "the start is cancelled");
}

// --- The ways onto the loop ---

Result<void> LoopReplica::check_not_on_loop(const char* function) const {
  if (!loop_->is_current()) return ok();
  Error error(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "Engine::{}() was called on the thread {}, in a completion perhaps: it waits for that "
          "thread, so call it on another one",
          function, kLoopName));
  options_.log(LogLevel::kError, error.text());
  return fail(std::move(error));
}

void LoopReplica::pump() {
  if (replica_.get() != nullptr)
    replica_->pump();
  else
    queue_.tell_refused();
}

// --- Hangs ---

void LoopReplica::note_beat() {
  const std::optional<Error> hang = has_core() ? replica_->hang() : std::nullopt;
  const std::scoped_lock lock(looking_);
  hang_ = hang ? hang->text() : "";
}

std::string LoopReplica::look_for_hang(bool has_advanced) {
  bool io_is_silent = false;
  for (LoopPulse& pulse : io_pulses_) io_is_silent = pulse.is_silent() || io_is_silent;
  const bool is_silent = pulse_ && pulse_->is_silent() && !has_advanced;
  // The program's reset() and finish_load() take the longer, the larger its state is.
  const bool is_loading = std::atomic_ref(detail::MachineHooks::of(machine_).is_loading);
  if (is_silent && !is_loading) return "the event loop of the replica does not run";
  if (io_is_silent)
    return "a thread for the clients' connections does not run, in validate() perhaps";
  const std::scoped_lock lock(looking_);
  return hang_;
}

// --- The end ---

void LoopReplica::note_kept(Result<void> kept) {
  const std::scoped_lock lock(looking_);
  kept_ = std::move(kept);
}

Result<void> LoopReplica::keep_state_before_exit() {
  while (writes_image()) std::this_thread::sleep_for(kCancelLookInterval);
  tell([this] {
    const std::optional<ReplicaProblem> problem = core().problem();
    const bool is_trusted = !problem || problem->effect < ReplicaProblem::Effect::kWrong;
    kj::Promise<Result<void>> keeping = core().rescue().keep_unchecked(is_trusted);
    questions_.add(keeping.then([this](Result<void>&& kept) { note_kept(std::move(kept)); }));
  });
  for (auto left = kLastAnswerMax; left.count() > 0;) {
    if (const std::scoped_lock lock(looking_); kept_ && !writes_image()) return *kept_;
    std::this_thread::sleep_for(kCancelLookInterval);
    left = writes_image() ? std::max(left, 4 * kCancelLookInterval) : left - kCancelLookInterval;
  }
  return fail(ErrorCode::kBusy, "the replica hangs, so it writes no last image");
}

Result<void> LoopReplica::close() {
  TRY(check_not_on_loop("close"));
  std::unique_lock lock(closing_);
  if (!closed_) {
    queue_.close(Error(ErrorCode::kClosed, "not submitted: the engine is closing"));
    const bool backs_up = backup_ && status().role == Status::Role::kActive;
    closed_ = loop_->ask<void>([this] { return close_replica(); });
    if (backup_) backup_->finish(backs_up);
  }
  Result<void> closed = *closed_;
  lock.unlock();  // active() and standby() may call close() too
  published_.end();
  callbacks_.drain();
  return closed;
}

Task<Result<void>> LoopReplica::close_replica() {
  if (!has_core()) co_return ok();
  auto closed = co_await replica_->close();
  note_kept(closed);  // the replica's destructor waits for the queries
  questions_.clear();
  last_status_ = replica_->status();
  replica_ = nullptr;
  watchdog_ = {};  // the machine may go after close()
  co_return closed;
}

LoopReplica::~LoopReplica() noexcept {
  CHECK(!callbacks_.is_current(),
        "a Replica is destroyed in one of its own functions active() and standby(): do it on "
        "another thread");
  inbox_.close();
  if (!loop_) return;
  CHECK(!loop_->is_current(),
        "an Engine is destroyed on its own thread varve-loop, in a completion perhaps: do it on "
        "another thread");
  const Result<void> closed = LoopReplica::close();
  if (!closed) options_.log(LogLevel::kError, closed.error().within("closing").text());
  if (door_ != nullptr) door_->shut();
  // Each submitter gets its completion, also one that has submitted after the close.
  const Result<void> told = loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    if (watches_ != nullptr) watches_->close();
    io_threads_ = nullptr;
    while (leader_queue_.tell_refused() || queue_.tell_refused()) {
    }
    return ok();
  });
  CHECK(told);
  loop_ = nullptr;
}

}  // namespace varve
