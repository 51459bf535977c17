#include "library/replica/serving_replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/result.h"
#include "base/tick.h"
#include "library/replica/http_facts.h"

namespace varve {
namespace {

// A replica that has passed a call on expects more for this long.
constexpr std::chrono::seconds kCallersStayFor{30};

}  // namespace

ServingReplica::ServingReplica(Seams seams, JournalOpener opener, LeaderConfig config,
                               ServingOptions options, SubmitQueue& queue, PublishedView& published,
                               StateMachine& machine, Workers& query_workers, RoleEvents events)
    : QueryTaker(options.queries.answer_bytes_max),
      seams_(seams),
      options_(std::move(options)),
      users_queue_(queue),
      machine_(machine),
      query_workers_(seams.clock, query_workers, options_.queries.time_max),
      call_workers_(seams.clock,
                    options_.call_workers == nullptr ? query_workers : *options_.call_workers,
                    options_.queries.time_max),
      queries_(
          seams.clock, query_workers_, std::bind_front(run_query, std::cref(machine)),
          [this](Freshness wanted) { return view_for_queries(wanted); }, options_.queries),
      calls_(
          seams.clock, call_workers_, machine,
          [this](Freshness wanted) { return view_for_queries(wanted, true); }, options_.queries),
      changes_(seams.clock, query_workers_,
               {machine, [this](Freshness wanted) { return view_for_queries(wanted); },
                [this] { return core_.applied(); }, [this] { return core_.when_applied(); },
                [this] { return core_.is_loading(); }},
               options_.queries),
      context_{.state = [this] { return state(); },
               .remembered =
                   [this](const SubmissionId& id, RequestDigest digest) {
                     return core_.clients().answer_unlogged(id, digest);
                   },
               .queue = choose_leader_queue(),
               .queries = *this,
               .machine = machine,
               .named_replicas = options_.replicas,
               .passes_calls = options_.forward},
      core_(seams, std::move(opener), std::move(config), machine, context_.queue, published,
            with_own_events(std::move(events))),
      election_(seams, core_, options_.election) {
  core_.set_call_load([this] { return own_load() += context_.standbys.read(seams_.clock.now()); },
                      [this] { return wait_causes_.recent(seams_.clock.now()); });
  core_.changes()->set_bytes_max(options_.changes_bytes_max);
  state_reads_.emplace(
      seams.clock,
      StateReads::Replica{machine, core_.changes(), [this] { return core_.applied(); },
                          [this] { return core_.when_applied(); },
                          [this](Query query) { queries_.ask({std::move(query)}); }},
      options_.queries.queries_max);
  election_.look_for_hang_with([this] { return stuck_threads(); });
}

std::optional<Error> ServingReplica::stuck_threads() {
  const bool of_queries = query_workers_.are_stuck();
  if (!call_workers_.are_stuck() && !of_queries) return std::nullopt;
  return Error(ErrorCode::kBusy,
               fmt::format("all its threads for {} are stuck, each for longer than query_time_max",
                           of_queries ? "queries" : "calls"));
}

std::optional<Error> ServingReplica::hang() {
  constexpr std::chrono::seconds kLongStop{1};
  if (std::optional<Error> stuck = stuck_threads()) return stuck;
  return core_.teller().stopping_for(kLongStop);
}

// Each place at which this replica can keep a worker waiting (R107).
CallLoad ServingReplica::own_load() {
  const std::chrono::nanoseconds now = seams_.clock.now();
  CallLoad load;
  const auto add = [&](std::string_view cause, const CallLoad& part) {
    load += wait_causes_.note(cause, part, now);
  };
  CallLoad to_run = calls_.runner().load();
  CallLoad to_pass{.turned_away = calls_not_passed_};
  // The leader counts the wait of a call that it has got. It passes its own calls to itself.
  if (caller_.get() != nullptr) (told_active_ ? to_run : to_pass) += {caller_->unsent_age()};
  add("calls wait for a free thread, or for the state", to_run);
  add("calls wait to be passed on to the leader", to_pass);
  add("a running call waits for a write or a read",
      calls_.waits_within(context_.queue, core_.applied()));
  if (connections_.get() != nullptr)
    add("its own writes wait for the leader",
        {now - connections_->waits_since(ReplicaConnections::Waiter::kSubmitter).value_or(now)});
  if (service_.get() != nullptr)
    add("connections or writes wait at its port for clients, or its process stands still",
        service_->load());
  if (options_.http != nullptr)
    add("connections wait at its HTTP port, or its process stands still",
        options_.http->load.read(now));
  return load;
}

// A standby without callers sends nothing.
Task<void> ServingReplica::report_load() {
  std::uint64_t told = 0;
  bool owes_report = false;
  while (true) {
    co_await at_tick_within(seams_.clock, submit_wire::kReportInterval);
    const std::chrono::nanoseconds now = seams_.clock.now();
    CallLoad load = own_load();
    load.turned_away -= told;
    const bool has_callers = now < has_callers_until_ || load.turned_away > 0 ||
                             load.oldest_age >= submit_wire::kReportInterval;
    const std::optional<ReplicaConnections::Leading> leader = connections_->leader();
    connections_->set_waiting(ReplicaConnections::Waiter::kLeaderSeeker,
                              has_callers ? std::optional(now) : std::nullopt);
    if (!leader || leader->channel.unsent_bytes() > 0) continue;
    told += load.turned_away;
    if (std::exchange(owes_report, has_callers) || has_callers)
      submit_wire::send(leader->channel,
                        submit_wire::Heartbeat{submit_wire::Heartbeat::Report{load, has_callers}});
  }
}

RoleEvents ServingReplica::with_own_events(RoleEvents events) {
  RoleEvents both;
  both.active = [this, active = std::move(events.active), beside = events.beside_standby](
                    Epoch epoch, std::shared_ptr<const ReignHold> hold) {
    election_.on_active();
    calls_.begin_term(Reign(epoch, hold, options_.door), hold, beside);
    told_active_ = true;
    announce();
    active(epoch, std::move(hold));
  };
  both.standby = [this, standby = std::move(events.standby)](const Error& why,
                                                             RoleEvents::Stopped stopped) {
    election_.on_standby(why);
    calls_.end_term();
    told_active_ = false;
    announce();
    standby(why, std::move(stopped));
  };
  return both;
}

Task<Result<void>> ServingReplica::start() {
  CO_TRY(co_await core_.load());
  elects_ = core_.opened().meet != nullptr;
  if (elects_)
    election_.begin(core_.opened());
  else
    election_.begin_reports(core_.opened());
  core_.begin_following([this](TxId txid) { return election_.members_ahead_of(txid); });
  if (options_.http != nullptr) {
    options_.http->query_time_max = options_.queries.time_max;
    tasks_.add(keep_http_informed(*options_.http, seams_.clock, core_, election_, [this] {
      return connections_.get() != nullptr && connections_->knowledge().hears_leader;
    }));
  }
  co_return ok();
}

void ServingReplica::listen(kj::Own<Listener> listener) {
  journal_ = core_.namespace_id();
  DescriptorPool* const pool = options_.http == nullptr ? nullptr : &options_.http->descriptors;
  IoThreads& threads = options_.io == nullptr ? loop_alone_ : *options_.io;
  service_ = kj::heap<SubmitService>(seams_, threads, kj::mv(listener), context_, roles_,
                                     options_.connections_max, pool);
  election_.count_clients_with([this] { return service_->open_connections(); });
  if (options_.forward) begin_forwarding();
  if (!elects_) return;
  tasks_.add(follow_list());
  ports_.emplace(seams_, election_, core_, connections_.get(),
                 [this] { return context_.greeted + service_->refused(); });
}

SubmitQueue& ServingReplica::choose_leader_queue() {
  if (!options_.forward) return users_queue_;
  if (options_.leader_queue != nullptr) return *options_.leader_queue;
  return own_queue_.emplace(options_.queue,
                            [this] { wakes_.add(kj::evalLater([this] { core_.pump(); })); });
}

submit_wire::ReplicaState ServingReplica::state() {
  const std::uint64_t bytes_max = options_.queue.transaction_bytes_max;
  return {.journal = journal_,
          .replica = election_.id(),
          .reign = told_active_ ? core_.reign().value_or(Epoch{0}) : Epoch{0},
          .applied = core_.applied(),
          .transaction_bytes_max =
              bytes_max - std::min<std::uint64_t>(bytes_max, sizeof(SubmissionId))};
}

void ServingReplica::announce() {
  if (service_.get() != nullptr) service_->announce();
}

// Even while this replica leads, its own transactions go through the submitter, on an in-memory
// connection. So the submitter can send them to the next leader when the term ends.
void ServingReplica::begin_forwarding() {
  connections_ = kj::heap<ReplicaConnections>(seams_, journal_);
  submitter_ = kj::heap<Submitter>(seams_, users_queue_, *connections_, options_.patience,
                                   [this](TxId txid) { return core_.shows(txid); });
  caller_ = kj::heap<Querier>(seams_, *connections_, options_.patience, true);
  connections_->add_self([this] { return service_->connect_here(); });
  for (const std::string& address : options_.replicas) connections_->add(address);
  tasks_.add(follow_state());
  if (detail::MachineHooks::of(machine_).timers != nullptr) tasks_.add(report_load());
}

Task<void> ServingReplica::follow_list() {
  while (true) {
    submit_wire::Directory directory{listing_of(election_.replicas()), election_.links().nodes()};
    directory.election_timeout_ms =
        static_cast<std::uint32_t>(election_.links().lease() / std::chrono::milliseconds(1));
    if (directory != context_.directory) {
      context_.directory = std::move(directory);
      announce();
    }
    co_await election_.links().when_changed();
  }
}

Task<void> ServingReplica::follow_state() {
  while (true) {
    users_queue_.set_gate(core_.gate(), true);
    users_queue_.soon_applied = core_.apply_cost().soon_applied();
    co_await core_.when_applied();
    submitter_->pump();
  }
}

// Only an eligible replica answers, from a view as fresh as the query asks (Q1). AtLeast names the
// txid that the view needs. Otherwise the view must have all that was acknowledged before the
// query.
Task<Result<View>> ServingReplica::view_for_queries(Freshness wanted, bool is_for_calls) {
  const std::chrono::milliseconds within = within_of(wanted);
  const std::chrono::nanoseconds until = seams_.clock.now() + within;
  TxId needed;
  if (const auto* at_least = std::get_if<AtLeast>(&wanted)) {
    needed = at_least->txid;
  } else if (!core_.unfit()) {
    kj::Promise<Result<TxId>> asking = core_.latest(within);
    if (is_for_calls) asking = asking.exclusiveJoin(core_.acknowledged_if_behind());
    CO_ASSIGN_OR_RETURN(needed, co_await kj::mv(asking));
  }
  while (true) {
    if (const std::optional<Error> why = core_.unfit())
      co_return fail(why->within("this replica is not eligible to answer"));
    if (std::optional<View> view = core_.view_with(needed)) co_return *std::move(view);
    if (seams_.clock.now() >= until)
      co_return fail(ErrorCode::kBusy,
                     fmt::format("after {} ms this replica has no view with transaction {}; it has "
                                 "applied transaction {}",
                                 within.count(), needed.value, core_.applied().value));
    co_await core_.when_applied().exclusiveJoin(seams_.clock.after(until - seams_.clock.now()));
  }
}

SchemaInfo ServingReplica::schema_for(const Query& query) const {
  if (!query.is_call) return machine_.query_schema();
  if (query.question != kSchemaOfTransactions) return schema_of_calls(machine_);
  SchemaInfo schema = schema_of_machine(machine_);
  schema.answer_type = kIsOfTransactions;
  return schema;
}

void ServingReplica::query(std::vector<Query> queries) {
  for (const Query& query : queries)
    if (!query.wanted) query.done(schema_as_answer([&] { return schema_for(query); }));
  std::erase_if(queries, [](const Query& query) { return !query.wanted; });
  for (const Query& query : queries)
    if (!query.own_function) ++(query.is_call ? counts_.calls : counts_.queries);
  for (Query& query : queries)
    if (query.is_of_state) state_reads_->take(std::exchange(query, {.is_of_state = true}));
  std::erase_if(queries, std::mem_fn(&Query::is_of_state));
  take_calls_of_peers(take_calls(queries));
  queries_.ask(std::move(queries));
}

// A standby passes the calls of a client on, but not those of a replica, so none goes in a circle.
void ServingReplica::take_calls_of_peers(std::vector<Query> calls) {
  if (!told_active_ && caller_.get() != nullptr) pass_calls_of_clients_on(calls);
  if (!calls.empty()) calls_.ask(std::move(calls));
}

// Takes those calls out, if this standby reaches a leader.
void ServingReplica::pass_calls_of_clients_on(std::vector<Query>& calls) {
  const auto of_clients = std::ranges::stable_partition(calls, std::not_fn(&Query::is_of_client));
  if (of_clients.empty()) return;
  has_callers_until_ = seams_.clock.now() + kCallersStayFor;
  if (!connections_->leader()) {
    ++calls_not_passed_;
    return seek_leader();
  }
  std::vector<Query> passed(std::make_move_iterator(of_clients.begin()),
                            std::make_move_iterator(of_clients.end()));
  calls.erase(of_clients.begin(), of_clients.end());
  caller_->ask(std::move(passed));
}

// The search ends by itself, because only a program with timers runs report_load().
void ServingReplica::seek_leader() {
  constexpr auto kSeeker = ReplicaConnections::Waiter::kLeaderSeeker;
  if (connections_->waits_since(kSeeker)) return;
  connections_->set_waiting(kSeeker, seams_.clock.now());
  tasks_.add(seams_.clock.after(kCallersStayFor).then([this] {
    connections_->set_waiting(kSeeker, std::nullopt);
  }));
}

void ServingReplica::query_from_here(std::vector<Query> queries) {
  if (caller_.get() != nullptr && std::ranges::any_of(queries, &Query::is_call)) {
    has_callers_until_ = seams_.clock.now() + kCallersStayFor;
    caller_->ask(take_calls(queries));
  }
  query(std::move(queries));
}

RequestCounts ServingReplica::counts() const {
  RequestCounts counts = counts_;
  counts.watches = changes_.added();
  counts.submit_times = core_.apply_cost().submit_times;
  counts.apply_times = core_.apply_cost().apply_times;
  counts.query_times = queries_.times();
  counts.call_times = calls_.runner().times();
  if (service_.get() != nullptr) counts.refused_connections = service_->refused();
  return counts;
}

void ServingReplica::close_requests() {
  if (caller_.get() != nullptr) caller_->close();
  calls_.runner().close();
  changes_.close();
  state_reads_->close();
  queries_.close();
}

void ServingReplica::pump() {
  if (submitter_.get() != nullptr)
    submitter_->pump();
  else
    core_.pump();
}

Status ServingReplica::status() const {
  Status status = core_.status();
  if (core_.is_engine()) return status;  // its Leader knows all, and no election concerns it
  if (options_.forward) status.queue_bytes = users_queue_.held_bytes();
  if (elects_) {
    status.lease = std::chrono::duration_cast<std::chrono::milliseconds>(election_.links().lease());
    election_.links().report(status);
  }
  if (status.role == Status::Role::kClosed || !status.failure.empty()) return status;
  if (const std::optional<Error> why = election_.problem()) status.failure = why->text();
  return status;
}

Task<Result<void>> ServingReplica::close() {
  if (submitter_.get() != nullptr) co_await submitter_->close();
  tasks_.clear();
  ports_.reset();
  close_requests();
  const auto leave = [this] { return election_.leave(); };
  Result<void> closed = co_await core_.close(leave);
  co_await calls_.runner().drain();  // a call may wait for this loop
  if (service_.get() != nullptr) co_await service_->stop();
  co_return closed;
}

}  // namespace varve
