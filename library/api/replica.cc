#include "varve/replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/real/control_groups.h"
#include "base/real/descriptors.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "journal/kinds/journal_kind.h"
#include "library/api/host_meter.h"
#include "library/api/loop_replica.h"
#include "library/api/memory_journal.h"
#include "library/api/options.h"
#include "library/api/query_threads.h"
#include "library/api/reign_door.h"

namespace varve {
namespace {

// The loop may wait for a lock that the caller of the first view() holds.
constexpr std::chrono::milliseconds kFirstViewPatience{1000};
constexpr std::chrono::milliseconds kCancelLookInterval{50};

}  // namespace

LoopReplica::LoopReplica(Options options, ReplicaOptions roles, StateMachine& machine)
    : LoopEngine(std::move(options), machine), roles_(with_room(std::move(roles))) {}
LoopReplica::~LoopReplica() noexcept {
  CHECK(!callbacks_.is_current(),
        "a Replica is destroyed in one of its own functions active() and standby(): do it on "
        "another thread");
  inbox_.close();
  if (door_ != nullptr && !loop().is_current()) shut_door();
  end();
}

Result<Reign> LoopReplica::lead() {
  return ask_to_lead<Reign>("lead", true, [this](Caller caller) { return lead_here(caller); });
}

Result<void> LoopReplica::step_down() {
  return ask<void>("step_down", [this] { return replica_->core().step_down(); });
}

Result<void> LoopReplica::resign(const std::string& why) {
  return ask<void>("resign", [this, why] { return replica_->core().resign(why); });
}

Result<ActiveReplica> LoopReplica::active() const {
  return ask<ActiveReplica>("active", [this] { return active_here(); });
}

Result<void> LoopReplica::transfer_to(const std::string& name) {
  return ask_to_lead<void>("transfer_to", name == name_,
                           [this, name](Caller caller) { return transfer_here(name, caller); });
}

Result<void> LoopReplica::set_names(const std::vector<std::string>& writers,
                                    const std::vector<std::string>& readers) {
  if (!options().tls.any())
    return fail(ErrorCode::kInvalidArgument, "the replica was started without certificates");
  return ask<void>("set_names", [&]() -> kj::Promise<Result<void>> {
    kj::Promise<void> changed =
        replica_->set_roles({true, writers, readers, {}, replica_->roles().log_readers});
    return changed.then([] { return ok(); });
  });
}

Result<void> LoopReplica::set_roles(const PeerRoles& roles) {
  return ask<void>("set_roles", [&]() -> kj::Promise<Result<void>> {
    return kj::Promise<void>(replica_->set_roles(roles)).then([] { return ok(); });
  });
}

void LoopReplica::query(Bytes question, Freshness wanted, QueryCompletion done) {
  inbox_.add(question, wanted, std::move(done));
}

void LoopReplica::call_leader(Bytes message, const std::string& caller, QueryCompletion done) {
  inbox_.add(message, Latest(), std::move(done), true, caller);
}

QueryWatch LoopReplica::watch_query(Bytes question, QueryCompletion on_answer, SeenAnswer seen) {
  return watches_->start(question, std::move(on_answer), seen);
}

RequestCounts LoopReplica::request_counts() const {
  return ask<RequestCounts>("request_counts",
                            [this]() -> kj::Promise<Result<RequestCounts>> {
                              return Result<RequestCounts>(replica_->counts());
})
      .value_or(RequestCounts());
}

NamedHealth LoopReplica::health() const {
  return ask<NamedHealth>(
             "health",
             [this]() -> kj::Promise<Result<NamedHealth>> {
               return Result<NamedHealth>(NamedHealth{name_, replica_->core().health()});
             })
      .value_or(NamedHealth());
}

Result<void> LoopReplica::close() {
  auto closed = LoopEngine::close();
  if (loop().is_current()) return closed;
  published_.end();
  callbacks_.drain();
  return closed;
}

Task<Result<kj::Own<EngineCore>>> LoopReplica::open_replica(Seams seams, std::string image_path,
                                                            JournalUrl url) {
  door_ = std::make_shared<ReignDoor>(
      ReignDoor::Calls{std::bind_front(&LoopReplica::submit_in_reign, this),
                       std::bind_front(&LoopReplica::view_in_reign, this),
                       std::bind_front(&LoopReplica::resign_in_reign, this)});
  watches_ = std::make_unique<Watches>(
      seams.clock, [this](std::function<void()> work) { loop().post(std::move(work)); },
      [this] {
        return has_core() && !replica_->changes().is_closed() ? &replica_->changes() : nullptr;
      });
  const unsigned io_count = roles_.io_threads.value_or(io_threads_for(usable_cores()));
  // Also on a small machine: the JSON of a crowd would delay each commit, and the leader lease.
  const bool adds_one_for_http = io_count == 0 && !roles_.io_threads && host_.http != nullptr;
  if (!roles_.listen.empty() || host_.http != nullptr)
    io_threads_ = std::make_unique<RealIoThreads>(loop(), adds_one_for_http ? 1 : io_count,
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
  auto threads = kj::heap<QueryThreads>(seams, loop().mailbox(), roles_.query_threads);
  auto call_threads = kj::heap<QueryThreads>(seams, loop().mailbox(), roles_.query_threads);
  HostMeter meter;
  CO_TRY(
      start_thread([&] { meter = real_host_meter(loop().mailbox(), options(), url, image_path); }));
  const ReplicaParts parts{options(),
                           roles_,
                           std::move(url),
                           std::move(image_path),
                           queue(),
                           published_,
                           machine(),
                           std::move(events),
                           [this] { return backup_status(); },
                           threads.get(),
                           &leader_queue_,
                           host_,
                           call_threads.get(),
                           door_,
                           std::move(meter), io_threads_.get()};
  kj::Promise<Result<StartedReplica>> starting = start_standby(seams, parts);
  if (cancel_.stop_possible()) starting = starting.exclusiveJoin(until_cancelled(seams.clock));
  CO_ASSIGN_OR_RETURN(StartedReplica started, co_await kj::mv(starting));
  name_ = std::move(started.name);
  address_ = std::move(started.address);
  port_ = started.port;
  replica_ = started.replica;
  co_return started.core.attach(kj::mv(threads), kj::mv(call_threads));
}

Task<Result<StartedReplica>> LoopReplica::until_cancelled(Clock& clock) {
  while (!cancel_.stop_requested()) co_await clock.after(kCancelLookInterval);
  co_return fail(ErrorCode::kClosed, "the start is cancelled");
}

Result<View> LoopReplica::view_in_reign(Epoch reign) {
  return ask<View>("view", [this, reign]() -> kj::Promise<Result<View>> {
    ReplicaCore& core = replica_->core();
    std::optional<View> view;
    if (core.reign() == reign && !core.unfit()) view = core.view_with(core.applied());
    return view ? Result<View>(*std::move(view)) : fail(reign_has_ended(reign));
  });
}

Result<void> LoopReplica::resign_in_reign(Epoch reign, const std::string& why) {
  return ask<void>("resign", [this, reign, why]() -> kj::Promise<Result<void>> {
    if (replica_->core().reign() != reign) return ok();
    return replica_->core().resign(why);
  });
}

bool LoopReplica::submit_in_reign(Epoch reign, Bytes transaction, Completion& done, bool may_wait) {
  return admit(roles_.forward ? leader_queue_ : queue(), {transaction, nullptr, reign}, done,
               may_wait);
}

// Nobody who has submitted through it is left without a word. end() reports a failure to close.
void LoopReplica::shut_door() {
  [[maybe_unused]] const Result<void> closed = close();
  door_->shut();
  const auto told = loop().ask<void>([this]() -> kj::Promise<Result<void>> {
    watches_->close();
    io_threads_ = nullptr;
    while (leader_queue_.tell_refused()) {
    }
    return ok();
  });
  CHECK(told);
}

// On the callbacks' thread, so active() has returned.
void LoopReplica::call_standby(const Error& why, RoleEvents::Stopped stopped) {
  stopped_ = std::move(stopped);
  if (roles_.standby) roles_.standby(why);
  tell(std::exchange(stopped_, nullptr));
}

// Like ask(), for a question that may begin a reign. `here` is true when this replica shall lead.
// When standby() itself asks for that, the work of the old reign counts as stopped.
template <typename T>
Result<T> LoopReplica::ask_to_lead(const char* function, bool here,
                                   std::function<kj::Promise<Result<T>>(Caller)> question) {
  if (!callbacks_.is_current())
    return ask<T>(function, [question] { return question(Caller::kOther); });
  return ask<T>(function, [question, here, stopped = stopped_] {
    if (here && stopped) stopped();
    return question(Caller::kRoleFunction);
  });
}

void LoopReplica::pump_leader_queue() {
  if (has_core())
    replica_->core().pump();
  else
    leader_queue_.tell_refused();
}

Task<Result<Reign>> LoopReplica::lead_here(Caller caller) {
  CO_TRY(co_await replica_->core().lead(true, caller));
  co_return reign_;
}

kj::Promise<Result<ActiveReplica>> LoopReplica::active_here() const {
  if (Election* election = replica_->election()) {
    if (auto active = election->active())
      return Result<ActiveReplica>(
          ActiveReplica{std::move(active->name), std::move(active->address), active->epoch});
  } else if (const auto epoch = replica_->core().reign()) {
    return Result<ActiveReplica>(ActiveReplica{roles_.name, address_, *epoch});
  }
  return Result<ActiveReplica>(fail(ErrorCode::kNotFound, "no replica leads now"));
}

kj::Promise<Result<void>> LoopReplica::transfer_here(const std::string& name, Caller caller) {
  if (Election* election = replica_->election()) return election->transfer_to(name, caller);
  return Result<void>(fail(ErrorCode::kInvalidArgument,
                           "transfer_to: on a directory the caller elects: use step_down() here, "
                           "and lead() there"));
}

ReplicaOptions LoopReplica::with_room(ReplicaOptions roles) {
  if (!roles.listen.empty())
    roles.connections_max =
        connections_that_fit(roles.connections_max, DescriptorShare::kMainListener, options().log);
  return roles;
}

void LoopReplica::pass_queries_on() {
  std::vector<Query> queries = inbox_.take();
  if (has_core()) return replica_->query_from_here(std::move(queries));
  for (const Query& query : queries) query.done(fail(ErrorCode::kClosed, "the replica is closed"));
}

// Before the program's first view: see ViewPublisher.
void LoopReplica::begin_views(std::chrono::milliseconds within) const {
  if (published_.is_followed()) return;
  const auto follow = [this] { replica_->core().follow_views(); };
  if (!loop().is_current())
    published_.wait_until_followed(std::min(within, kFirstViewPatience), [&] { tell(follow); });
  else if (has_core())
    follow();
}

View LoopReplica::view() const {
  begin_views(kFirstViewPatience);
  return loop().is_current() ? published_.newest() : published_.newest_when_there();
}

Result<View> LoopReplica::view(Latest wanted) const {
  TRY(check_within(wanted.within));
  const ReaderGroups::Read read = [this](std::chrono::milliseconds within,
                                         std::function<void()> on_asking) -> Result<View> {
    ASSIGN_OR_RETURN(const TxId txid, ask<TxId>("view", [this, within, on_asking] {
                       return replica_->core().latest(within, on_asking);
                     }));
    return view(AtLeast{txid, within});
  };
  if (loop().is_current()) return read(wanted.within, {});  // ask() refuses it
  return readers_.latest(loop().seams().clock, wanted.within, read);
}

Result<View> LoopReplica::view(AtLeast wanted) const {
  TRY(check_within(wanted.within));
  begin_views(wanted.within);
  ASSIGN_OR_RETURN(View newest, published_.newest_if_right());
  if (newest.txid() >= wanted.txid) return newest;
  // On the loop nobody may wait for the loop; but there the state itself is at hand.
  bool ended = false;
  if (!loop().is_current())
    ended = !published_.wait_for(wanted.txid, wanted.within,
                                 [this] { tell([this] { replica_->core().publish_view(); }); });
  else if (has_core())
    replica_->core().publish_view();
  else
    ended = true;
  ASSIGN_OR_RETURN(newest, published_.newest_if_right());
  if (newest.txid() >= wanted.txid) return newest;
  if (ended)
    return fail(ErrorCode::kClosed,
                fmt::format("a view with transaction {} is asked for: the replica is closed",
                            wanted.txid.value));
  return fail(
      ErrorCode::kBusy,
      fmt::format("a view with transaction {} is asked for, and after {} ms this replica has "
                  "applied transaction {}: ask again, or ask the active replica",
                  wanted.txid.value, wanted.within.count(), newest.txid().value));
}

Result<std::unique_ptr<Replica>> Replica::start(Options options, ReplicaOptions roles,
                                                StateMachine& machine) {
  return LoopReplica::start_with(std::move(options), std::move(roles), machine, {});
}

Result<std::unique_ptr<LoopReplica>> LoopReplica::start_with(Options options, ReplicaOptions roles,
                                                             StateMachine& machine,
                                                             ServiceHooks host,
                                                             const std::stop_token& cancel) {
  if (options.writer_name.empty()) options.writer_name = roles.name;
  TRY(check_options(options));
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
  TRY(replica->start(kind_of(url).traits().far_away,
                     [&](Seams seams) { return replica->open_replica(seams, images, url); }));
  return replica;
}

}  // namespace varve
