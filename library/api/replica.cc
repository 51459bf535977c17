// The functions that the public Replica adds to those of an Engine.
#include "varve/replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.h"
#include "library/api/loop_replica.h"
#include "library/replica/reign_door.h"

namespace varve {
namespace {

// The loop may wait for a lock that the caller of the first view() holds.
constexpr std::chrono::milliseconds kFirstViewPatience{1000};

}  // namespace

Result<Reign> LoopReplica::lead() {
  return ask_to_lead<Reign>("lead", true, [this](Caller caller) { return lead_here(caller); });
}

Result<void> LoopReplica::step_down() {
  return ask<void>("step_down", [this] { return core().step_down(); });
}

Result<void> LoopReplica::resign(const std::string& why) {
  return ask<void>("resign", [this, why] { return core().resign(why); });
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
  if (!options_.tls.any())
    return fail(ErrorCode::kInvalidArgument, "the replica was started without certificates");
  return ask<void>("set_names", [&]() -> kj::Promise<Result<void>> {
    kj::Promise<void> changed =
        replica_->set_roles({true, writers, readers, {}, replica_->roles().log_readers});
    return changed.then([] { return ok(); });
  });
}

Result<void> LoopReplica::set_roles(const PeerRoles& roles) {
  return ask<void>("set_roles", [&]() -> kj::Promise<Result<void>> {
    return replica_->set_roles(roles).then([] { return ok(); });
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
  return ask<NamedHealth>("health",
                          [this]() -> kj::Promise<Result<NamedHealth>> {
                            return Result<NamedHealth>(
                                NamedHealth{name_, core().health(), replica_->awaited_contact()});
                          })
      .value_or(NamedHealth());
}

Result<View> LoopReplica::view_in_reign(Epoch reign) {
  return ask<View>("view", [this, reign] { return view_in_reign_here(reign); });
}

Task<Result<View>> LoopReplica::view_in_reign_here(Epoch reign) {
  ReplicaCore& core = this->core();
  while (core.reign() == reign && !core.is_readable())
    co_await core.when_applied().exclusiveJoin(
        loop_->seams().clock.after(std::chrono::milliseconds(10)));
  std::optional<View> view;
  if (core.reign() == reign && !core.unfit()) view = core.view_with(core.applied());
  if (!view) co_return fail(reign_has_ended(reign));
  co_return *std::move(view);
}

Result<void> LoopReplica::resign_in_reign(Epoch reign, const std::string& why) {
  return ask<void>("resign", [this, reign, why]() -> kj::Promise<Result<void>> {
    if (core().reign() != reign) return ok();
    return core().resign(why);
  });
}

bool LoopReplica::submit_in_reign(Epoch reign, Bytes transaction, Completion& done, bool may_wait) {
  return admit(roles_.forward ? leader_queue_ : queue_, {transaction, nullptr, reign}, done,
               may_wait);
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
    core().pump();
  else
    leader_queue_.tell_refused();
}

Task<Result<Reign>> LoopReplica::lead_here(Caller caller) {
  CO_TRY(co_await core().lead(true, caller));
  co_return reign_;
}

kj::Promise<Result<ActiveReplica>> LoopReplica::active_here() const {
  if (Election* election = replica_->election()) {
    if (auto active = election->active())
      return Result<ActiveReplica>(
          ActiveReplica{std::move(active->name), std::move(active->address), active->epoch});
  } else if (const auto epoch = core().reign()) {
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

void LoopReplica::pass_queries_on() {
  std::vector<Query> queries = inbox_.take();
  if (has_core()) return replica_->query_from_here(std::move(queries));
  for (const Query& query : queries) query.done(fail(ErrorCode::kClosed, "the replica is closed"));
}

// Before the program's first view: see ViewPublisher.
void LoopReplica::begin_views(std::chrono::milliseconds within) const {
  if (published_.is_followed()) return;
  const auto follow = [this] { core().follow_views(); };
  if (!loop_->is_current())
    published_.wait_until_followed(std::min(within, kFirstViewPatience), [&] { tell(follow); });
  else if (has_core())
    follow();
}

View LoopReplica::view() const {
  begin_views(kFirstViewPatience);
  return loop_->is_current() ? published_.newest() : published_.newest_when_there();
}

Result<View> LoopReplica::view(Latest wanted) const {
  TRY(check_within(wanted.within));
  const ReaderGroups::Read read = [this](std::chrono::milliseconds within,
                                         std::function<void()> on_asking) -> Result<View> {
    ASSIGN_OR_RETURN(const TxId txid, ask<TxId>("view", [this, within, on_asking] {
                       return core().latest(within, on_asking);
                     }));
    return view(AtLeast{txid, within});
  };
  if (loop_->is_current()) return read(wanted.within, {});  // ask() refuses it
  return readers_.latest(loop_->seams().clock, wanted.within, read);
}

Result<View> LoopReplica::view(AtLeast wanted) const {
  TRY(check_within(wanted.within));
  begin_views(wanted.within);
  ASSIGN_OR_RETURN(View newest, published_.newest_if_right());
  if (newest.txid() >= wanted.txid) return newest;
  // On the loop nobody may wait for the loop; but there the state itself is at hand.
  bool ended = false;
  if (!loop_->is_current())
    ended = !published_.wait_for(wanted.txid, wanted.within,
                                 [this] { tell([this] { core().publish_view(); }); });
  else if (has_core())
    core().publish_view();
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
                                                detail::SizedState machine) {
  return LoopReplica::start_with(std::move(options), std::move(roles), machine.machine, {});
}

}  // namespace varve
