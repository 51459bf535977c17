#include "library/replica/replica_start.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/real/host_name.h"
#include "base/real/peer_user.h"
#include "base/result.h"
#include "journal/admin/quorum_format.h"
#include "journal/admin/quorum_survey.h"
#include "journal/admin/rejoin.h"
#include "journal/directory_member.h"
#include "journal/kinds/format_advice.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_reports.h"
#include "journal/kinds/replica_survey.h"
#include "library/config/option_checks.h"
#include "library/config/option_table.h"
#include "library/replica/options.h"
#include "library/state/apply/validation.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kStartPause{100};
// A command or a dying process gives a directory's lock back within this time. Another server does
// not, and the start must fail then.
constexpr std::chrono::seconds kLockTimeout{5};
// The timeout for asking the nodes whether the journal is empty. A silent node delays the start by
// this long.
constexpr std::chrono::seconds kEmptyQuestionTimeout{1};

std::unexpected<Error> bad_option(const std::string& text) {
  return fail(ErrorCode::kInvalidArgument, "option " + text);
}

Result<void> check_listen(const Options& options, const ReplicaOptions& roles) {
  const std::optional<HostPort> listen = parse_host_port(roles.listen);
  if (!listen)
    return bad_option(fmt::format("listen is \"{}\"; it must be host:port", roles.listen));
  if (!options.tls.any() && !roles.allow_insecure && !listen->is_loopback())
    return bad_option(fmt::format(
        "listen is \"{}\", which other machines reach: set tls, or permit it by allow_insecure",
        roles.listen));
  if (options.tls.any() && roles.writers.empty() && (roles.readers.empty() || roles.forward))
    return bad_option("writers is empty, so no certificate may submit at `listen`");
  if (!options.tls.any() && !roles.writers.empty())
    return bad_option("writers needs tls: without certificates everybody may submit");
  if (!options.tls.any() && !roles.readers.empty())
    return bad_option("readers needs tls: without certificates everybody may query");
  if (!roles.address.empty() && !parse_host_port(roles.address))
    return bad_option(
        fmt::format("address is \"{}\"; with listen it must be host:port", roles.address));
  return ok();
}

Task<Result<kj::Own<Listener>>> listen_for_submissions(Network& network, IoThreads* io,
                                                       std::string listen) {
  try {
    kj::Promise<kj::Own<Listener>> listening =
        io == nullptr ? network.listen(listen) : io->listen(listen);
    kj::Own<Listener> listener = co_await kj::mv(listening);
    co_return kj::mv(listener);
  } catch (const kj::Exception& cause) {
    co_return fail(ErrorCode::kIo,
                   fmt::format("listening for submissions at {}: {}", listen, cause_of(cause)));
  }
}

Task<Result<OpenedJournal>> open_and_tell(JournalOpener opener, SharedWithHttp* http) {
  CO_ASSIGN_OR_RETURN(OpenedJournal opened, co_await opener());
  // The threads of the port read the namespace without a lock, and it stays the same once they run.
  if (http->namespace_id != opened.journal->namespace_id())
    http->namespace_id = opened.journal->namespace_id();
  http->lineage = opened.journal->lineage();
  co_return kj::mv(opened);
}

// Makes one attempt to start. Moves from `listener` only on success.
Task<Result<void>> start_core(Seams seams, const ReplicaParts& parts, kj::Own<Listener>& listener,
                              StartedReplica& started) {
  JournalOpener opener = journal_opener(seams, parts.url, parts.options, parts.images);
  if (parts.host.http != nullptr)
    opener = std::bind_front(open_and_tell, std::move(opener), parts.host.http);
  const ReplicaOptions& roles = parts.roles;
  LeaderConfig config = leader_config(parts.options, parts.url, parts.backup);
  config.on_load = parts.host.on_load;
  config.has_node_beside = parts.host.has_node;
  config.is_engine = parts.host.is_engine;
  config.meter = parts.meter;
  started.name = roles.name.empty() ? config.writer_name : roles.name;
  config.replica_name = started.name;
  ServingOptions serving = serving_options(parts.options, roles);
  serving.leader_queue = parts.leader_queue;
  serving.call_workers = parts.call_workers;
  serving.door = parts.door;
  serving.http = parts.host.http;
  serving.io = parts.io;
  // Without a port nobody can read the changes.
  if (listener.get() != nullptr || parts.host.http != nullptr)
    serving.changes_bytes_max = roles.changes_bytes_max;
  serving.election = {started.name,
                      started.address,
                      roles.priority,
                      roles.elector == ReplicaOptions::Elector::kLeases,
                      listener.get() != nullptr,
                      !parts.host.has_node};
  serving.election.leads_alone = parts.host.leads_alone;
  serving.election.report =
      std::bind_front(report_to_operators, seams, parts.url, parts.options.store_lease);
  auto core = kj::heap<ServingReplica>(
      seams, std::move(opener), std::move(config), std::move(serving), parts.queue, parts.published,
      parts.machine, parts.query_workers == nullptr ? seams.workers : *parts.query_workers,
      parts.events);
  CO_TRY(co_await core->start());
  if (listener.get() != nullptr) core->listen(kj::mv(listener));
  started.replica = kj::mv(core);
  co_return ok();
}

Task<void> look_for_member_without_copy(Seams seams, const ReplicaParts& parts) {
  const QuorumFindings found = co_await survey_quorum(seams, parts.url, kEmptyQuestionTimeout);
  const auto lacks_copy = [](const NodeFinding& node) { return node.member && node.has_none; };
  if (found.end.txid.value > 0 && std::ranges::any_of(found.nodes, lacks_copy))
    parts.host.on_member_without_copy();
}

// Precondition: `listen` is host:port.
std::string address_of_listener(const ReplicaParts& parts, unsigned port) {
  const std::string& listen = parts.roles.listen;
  if (!parse_host_port(listen).value_or(HostPort()).is_any())
    return fmt::format("{}:{}", listen.substr(0, listen.rfind(':')), port);
  // The others know this host by its name in the journal's address, and so does its certificate.
  const std::string node = own_address_among(parts.url.hosts, host_name());
  return fmt::format("{}:{}", node.empty() ? host_name() : node.substr(0, node.rfind(':')), port);
}

Result<std::string> address_of_own_node(const ReplicaParts& parts) {
  if (!parts.host.has_node || !kind_of(parts.url).traits().has_nodes)
    return bad_option("rejoin_if_empty is set, and this process runs no node of a quorum");
  const std::string name = parts.roles.name.empty() ? host_name() : parts.roles.name;
  for (const std::string& one : {name, host_name()})
    if (std::string address = own_address_among(parts.url.hosts, one); !address.empty())
      return address;
  return bad_option(
      fmt::format("rejoin_if_empty is set, and the journal's address has no single node of the "
                  "name {}; set the "
                  "key name to this host's name in that address",
                  name));
}

}  // namespace

Result<void> check_replica_options(const Options& options, const ReplicaOptions& roles,
                                   const JournalUrl& url) {
  // Check the range of an option only if the replica uses that option.
  AllOptions used{.replica = roles};
  if (roles.listen.empty()) used.replica.connections_max = ReplicaOptions().connections_max;
  if (!roles.forward) used.replica.forward_patience = ReplicaOptions().forward_patience;
  TRY(check_ranges(used));
  if (roles.rejoin_if_empty && roles.format_if_empty)
    return bad_option(
        "rejoin_if_empty excludes format_if_empty, which would found a new journal after the loss "
        "of all volumes");
  if (!roles.listen.empty()) TRY(check_listen(options, roles));
  if (!roles.forward) return ok();
  if (roles.listen.empty())
    return bad_option("forward needs listen, because the others forward to this replica in turn");
  if (roles.replicas.empty() && !replicas_meet_at(url) && !kind_of(url).traits().own_directory)
    return bad_option(
        fmt::format("forward needs the option replicas, because those of {} do not know each other",
                    options.journal));
  return check_addresses("option replicas", roles.replicas);
}

ServingOptions serving_options(const Options& options, const ReplicaOptions& roles) {
  return {.roles = {options.tls.any(),
                    roles.writers,
                    roles.readers,
                    {},
                    {},
                    user_check_of_port(options.tls.any(), roles.allow_insecure)},
          .connections_max = roles.connections_max,
          .queue = queue_options(options),
          .forward = roles.forward,
          .patience = roles.forward ? roles.forward_patience : std::chrono::milliseconds(0),
          .replicas = roles.replicas,
          .queries = {roles.queries_max, roles.answer_bytes_max, roles.query_time_max}};
}

// Replicas that format at the same time get in each other's way. So a replica that formats retries
// for at least quorum_patience, even if start_patience is shorter.
StartAttempts::StartAttempts(Seams seams, JournalUrl url, const Options& options,
                             const ReplicaOptions& roles, std::string images)
    : seams_(seams),
      url_(std::move(url)),
      images_(std::move(images)),
      quorum_patience_(options.quorum_patience),
      format_advice_(format_advice(url_, options)),
      formats_(roles.format_if_empty && kind_of(url_).traits().has_nodes),
      timeout_(formats_ ? std::max(roles.start_patience, quorum_patience_) : roles.start_patience),
      began_(seams.clock.now()) {}

Task<Result<void>> StartAttempts::prepare() {
  while (kind_of(url_).traits().has_nodes && timeout_.count() > 0) {
    const Result<void> formatted = co_await see_to_format();
    if (formatted) break;
    if (formatted.error().code() == ErrorCode::kInvalidArgument) co_return formatted;
    // Wait even if this replica lacks the permission to format, because an operator may format the
    // journal meanwhile.
    const Result<void> paused = co_await pause(formatted.error());
    // After the timeout, a replica that does not format tries the open anyway, because a majority
    // of the copies is enough for that.
    if (!paused) co_return formats_ ? paused : ok();
  }
  co_return ok();
}

// Formats a new quorum, or fails while a node of a new quorum lacks its copy. No replica should
// open the journal before all nodes have a copy, because a format cannot be completed once a term
// has begun.
Task<Result<void>> StartAttempts::see_to_format() {
  const auto used = co_await recall_used_journal(seams_.disk, images_);
  if (!used || *used) co_return ok();
  const QuorumFindings found = co_await survey_quorum(seams_, url_, kEmptyQuestionTimeout);
  const auto was_used = [](const NodeFinding& node) {
    return node.state &&
           (node.state->promised.value > 0 || node.state->end() != node.state->start.position);
  };
  if (std::ranges::any_of(found.nodes, was_used)) co_return ok();
  const auto lacking = std::ranges::find_if(found.nodes, &NodeFinding::has_none);
  if (found.best() != nullptr && lacking == found.nodes.end()) co_return ok();
  if (found.best() != nullptr)
    if (auto unfinished = objection_to_home(url_.name, found.configuration))
      co_return fail(*std::move(unfinished));
  if (!formats_ && lacking == found.nodes.end()) co_return ok();  // the open reports silent nodes
  if (!formats_ && found.best() != nullptr)
    co_return fail(ErrorCode::kBusy,
                   fmt::format("the format of journal {} has not reached {} yet; if "
                               "`varve journal format` has ended, run that command again",
                               url_.name, lacking->address));
  if (!formats_)
    co_return fail(ErrorCode::kBusy, fmt::format("no journal {} on {} yet: {}", url_.name,
                                                 lacking->address, format_advice_));
  // Sort the nodes, so that all replicas begin at the same node, which lets only one of them
  // format.
  JournalUrl sorted = url_;
  std::ranges::sort(sorted.hosts);
  const auto made = co_await format_quorum(seams_, sorted, FormatPlan(), quorum_patience_);
  // Do not report a failed format unless a node says that it lacks the journal: this may be a
  // restart of a journal with data, whose nodes are not up yet.
  if (!made && made.error().code() != ErrorCode::kInvalidArgument && lacking == found.nodes.end())
    co_return fail(made.error().code(),
                   "no node has shown its copy yet: " + found.nodes.front().problem);
  CO_TRY(made);
  seams_.log(LogLevel::kInfo, fmt::format("the journal {} is formatted", url_.name));
  co_return ok();
}

bool StartAttempts::may_pass(const Error& error) const {
  // A format, a move or a restore may still bring the journal, also the one that the images name.
  if (error.cause() == ErrorCause::kNoJournal) return true;
  switch (error.code()) {
    case ErrorCode::kBusy:
      return true;
    case ErrorCode::kIo:
    case ErrorCode::kClosed:
      return kind_of(url_).traits().far_away;
    // After a wait, the awaited command may still hold the lock, or may not have made each file.
    case ErrorCode::kLocked:
      return awaits_command_ || seams_.clock.now() - began_ < kLockTimeout;
    case ErrorCode::kNotFound:
      return awaits_command_;
    default:
      return false;
  }
}

Task<Result<void>> StartAttempts::pause_after(Error why) {
  if (!may_pass(why)) co_return fail(std::move(why));
  co_return co_await pause(std::move(why));
}

Task<Result<void>> StartAttempts::pause(Error why) {
  if (std::chrono::floor<std::chrono::milliseconds>(seams_.clock.now() - began_) >= timeout_)
    co_return fail(std::move(why));
  if (why.code() != ErrorCode::kLocked) awaits_command_ = true;
  if (std::exchange(said_, why.text()) != why.text())
    seams_.log(LogLevel::kWarning, fmt::format("waiting for the journal: {}", why.text()));
  co_await seams_.clock.after(kStartPause);
  co_return ok();
}

Task<Result<StartedReplica>> start_standby(Seams seams, const ReplicaParts& parts) {
  CO_TRY(check_program(parts.machine));
  const ReplicaOptions& roles = parts.roles;
  std::string own_node;
  if (roles.rejoin_if_empty) {
    CO_ASSIGN_OR_RETURN(own_node, address_of_own_node(parts));
  }
  StartedReplica started;
  started.address = roles.address;
  kj::Own<Listener> listener;
  if (!roles.listen.empty()) {
    CO_ASSIGN_OR_RETURN(listener,
                        co_await listen_for_submissions(seams.network, parts.io, roles.listen));
    started.port = listener->port();
    if (started.address.empty()) started.address = address_of_listener(parts, started.port);
  }
  StartAttempts attempts(seams, parts.url, parts.options, roles, parts.images);
  while (true) {
    CO_TRY(co_await attempts.prepare());
    if (parts.host.on_member_without_copy) co_await look_for_member_without_copy(seams, parts);
    const Result<void> attempt = co_await start_core(seams, parts, listener, started);
    if (attempt) break;
    CO_TRY(co_await attempts.pause_after(attempt.error()));
  }
  // Beside the replica, because the change of members needs a leader, which may be this replica.
  if (roles.rejoin_if_empty)
    started.replica->run_beside(
        rejoin_quorum(seams, parts.url, own_node, parts.host.on_member_without_copy != nullptr));
  co_return kj::mv(started);
}

}  // namespace varve
