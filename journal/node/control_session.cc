#include "journal/node/control_session.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/confidential.h"
#include "editlog/format/log_level.h"
#include "journal/node/upkeep/lost_segments.h"
#include "journal/outcome.h"
#include "journal/segment_schema.h"
#include "journal/wire/copy_removal.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/stall_guard.h"

namespace varve {
namespace {

constexpr std::size_t kStatusBytesMax = ChannelLimits().control_bytes_max - 1024;

const char* text_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kCommitted:
      return "committed";
    case Outcome::kNever:
      return "never";
    case Outcome::kUnknownYet:
      break;
  }
  return "unknown";
}

wire::Answer refused(const Error& error) {
  return wire::Refusal::of(error);
}
wire::Answer refused(ErrorCode code, std::string why) {
  return refused(Error(code, std::move(why)));
}

// When nobody can tell its schema, the next writer does not go on in the newest segment.
Task<wire::Answer> segments_of(JournalCopy& copy) {
  const std::shared_ptr<LocalLog> log = copy.log();
  auto schema = co_await copy.schema().of(log);
  wire::Segments segments{log->segments(), std::nullopt};
  if (schema && *schema && !log->needs_segment())
    segments.growing = wire::GrowingSegment{log->segment_space(), **schema};
  co_return wire::Answer(std::move(segments));
}

// `journal close` writes to the target of the replicas' entry, so a reader may not change that
// entry.
Task<wire::Answer> exchange_backups(CopyRegistry& registry, std::string text, bool is_only_reader) {
  std::optional<BackupEntries> news = decode_backup_entries(text);
  if (!news) co_return refused(ErrorCode::kDamaged, "the list of backups is corrupt");
  if (is_only_reader)
    std::erase_if(*news, [](const BackupEntry& entry) { return entry.key == kReplicasBackup; });
  const Result<BackupEntries> all = co_await registry.exchange(*news);
  co_return all ? wire::Answer(encode_backup_entries(*all)) : refused(all.error());
}

void withhold(std::string& text) {
  text = withheld(std::move(text));
}

void withhold(wire::ReplicaInfo& replica) {
  withhold(replica.problem);
  withhold(replica.health.write_problem);
  for (std::string& warning : replica.program.warnings) withhold(warning);
  for (BackgroundWork& work : replica.background) withhold(work.problem);
}

// For a peer that may not read the log (Q13). The answer to a status request is JSON.
void withhold(wire::Answer& answer, bool is_status) {
  if (auto* refusal = std::get_if<wire::Refusal>(&answer)) withhold(refusal->text);
  if (auto* text = std::get_if<std::string>(&answer))
    *text = is_status ? withheld_in_json(*text) : withheld(*text);
  auto* const call = std::get_if<wire::RollCall>(&answer);
  if (call == nullptr) return;
  for (wire::ReplicaInfo& replica : call->replicas) withhold(replica);
  for (wire::ReplicaInfo& replica : call->gone) withhold(replica);
  if (call->verdict) withhold(*call->verdict);
}

}  // namespace

ControlSession::ControlSession(Seams seams, const Node& node, kj::Own<StreamChannel> channel,
                               PeerRights rights, const PeerIdentity* identity, std::string peer,
                               std::string journal)
    : seams_(seams),
      node_(node),
      channel_(kj::mv(channel)),
      rights_(std::move(rights)),
      identity_(identity),
      peer_(std::move(peer)),
      journal_(std::move(journal)) {}

ControlSession::~ControlSession() noexcept(false) {}

wire::CopyState ControlSession::tell_state(const HostedJournal& journal) {
  wire::CopyState state = journal.state();
  told_nobody_writes_ = state.writer_alive.empty();
  return state;
}

wire::Opened ControlSession::opened() {
  if (const HostedJournal* journal = node_.journals.find(journal_)) return tell_state(*journal);
  return wire::NodeFacts{node_.options.name, node_.options.version, node_.boot,
                         node_.journals.names(), newest_level()};
}

Task<void> ControlSession::run() {
  channel_->send(control_head(StreamKind::kOpened), wire::encode(opened()));
  kj::Promise<void> serving = answer_all();
  kj::Promise<void> stalling =
      when_stalled(seams_.clock, *channel_, node_.options.session.silence_max).then([](Error&&) {});
  co_await serving.exclusiveJoin(kj::mv(stalling));
}

Task<void> ControlSession::answer_all() {
  while (true) {
    co_await channel_->when_unsent_below(node_.options.session.unsent_bytes_max);
    auto message = co_await channel_->receive();
    if (!message || message->head.stream_kind() != StreamKind::kRequest) co_return;
    auto request = wire::decode_request(message->control());
    wire::Answer answered = wire::Done{};
    std::uint32_t padding_bytes = 0;
    if (request) {
      if (const auto* probe = std::get_if<wire::StateRequest>(&*request))
        padding_bytes = probe->padding_bytes;
      // A tool tries that without knowing its rights, so a refusal is no news for the log.
      const bool is_test = wire::asks_for_test_record(*request);
      const bool is_status = std::holds_alternative<wire::StatusRequest>(*request);
      answered = co_await answer(std::move(*request));
      if (const auto* refused = std::get_if<wire::Refusal>(&answered);
          refused && refused->code == ErrorCode::kPermission && !is_test)
        node_.refusals.note(seams_.clock.now(), peer_, refused->text);
      // A writer is a host, and has the log anyway.
      if (!rights_.read && !rights_.write) withhold(answered, is_status);
    } else {
      answered = wire::Refusal::of(request.error());
    }
    channel_->send(control_head(StreamKind::kAnswer, message->head.number),
                   wire::encode(answered, padding_bytes));
  }
}

bool ControlSession::replaces_own_copy(const wire::Request& request) const {
  const HostedJournal* journal = node_.journals.find(journal_);
  if (!rights_.write || identity_ == nullptr) return false;
  // A node without a copy changes nothing. Its answer kNotFound sends the host to the next node.
  if (journal == nullptr && std::holds_alternative<wire::ChangeRequest>(request)) return true;
  return varve::replaces_own_copy(*identity_, request,
                                  journal == nullptr ? "" : journal->state().configuration.bytes);
}

Task<wire::Answer> ControlSession::answer(wire::Request request) {
  if (auto no = objection(rights_, request); no && !replaces_own_copy(request))
    co_return wire::Answer(*std::move(no));
  if (std::holds_alternative<wire::StatusRequest>(request)) {
    node_.journals.disk().measure();
    co_await node_.journals.disk().when_done(DiskProbe::kQuickAnswer);
    std::string text = node_.options.render_status(node_.status(journal_));
    if (text.size() <= kStatusBytesMax) co_return wire::Answer(std::move(text));
    co_return refused(ErrorCode::kTooLarge,
                      "the status of all journals is too long for one answer: ask for one of them");
  }
  if (auto* wanted = std::get_if<wire::FormatRequest>(&request)) {
    auto formatted = co_await node_.journals.format(journal_, std::move(*wanted));
    if (!formatted) co_return refused(formatted.error());
    co_return wire::Answer(wire::Done{});
  }
  // A removal ends each connection that names the journal, so it cannot come on such a connection.
  // There the request is a purge of epoch 0, which is refused.
  if (const std::optional<Uuid> disk = wire::copy_to_remove(request); disk && journal_.empty()) {
    auto removed = co_await node_.journals.remove(*disk, node_.end_connections);
    co_return removed ? wire::Answer(wire::Done{}) : refused(removed.error());
  }
  // The journal may have been formatted after this connection was opened, perhaps on it.
  HostedJournal* journal = node_.journals.find(journal_);
  if (journal == nullptr)
    co_return refused(ErrorCode::kNotFound,
                      fmt::format("no journal {} on {}", journal_, node_.options.name));
  JournalCopy& copy = journal->copy();
  if (const auto* wanted = std::get_if<wire::PromiseRequest>(&request))
    co_return co_await promise(*journal, *wanted);
  if (const auto* purge = std::get_if<wire::PurgeRequest>(&request)) {
    auto purged = co_await copy.purge(purge->epoch, purge->writer, purge->upto);
    if (!purged) co_return refused(purged.error());
    co_return wire::Answer(wire::Done{});
  }
  if (std::holds_alternative<wire::SegmentsRequest>(request)) co_return co_await segments_of(copy);
  if (const auto* news = std::get_if<wire::BackupsRequest>(&request))
    co_return co_await exchange_backups(journal->backups(), news->entries,
                                        !rights_.write && !rights_.admin);
  if (const auto* wanted = std::get_if<wire::OutcomeRequest>(&request)) {
    if (copy.removed()) co_return refused(copy.removal());
    const std::shared_ptr<LocalLog> log = copy.log();
    auto outcome = co_await outcome_in(*log, wanted->ticket);
    if (!outcome) co_return refused(outcome.error());
    co_return wire::Answer(std::string(text_of(*outcome)));
  }
  if (const auto* wanted = std::get_if<wire::ImagesRequest>(&request)) {
    std::vector<wire::HeldImage> held = co_await journal->images().offers(*wanted);
    co_return wire::Answer(std::move(held));
  }
  if (const auto* wanted = std::get_if<wire::ReplicasRequest>(&request))
    co_return co_await roll_call(*journal, *wanted);
  if (std::holds_alternative<wire::ChangeRequest>(request)) {
    AppendSession* writer = journal->reigning_writer();
    co_return co_await pass(
        writer == nullptr ? nullptr : &writer->questions(), std::move(request),
        "no writer is connected to this node: members are changed by the active writer");
  }
  if (const auto* transfer = std::get_if<wire::TransferRequest>(&request)) {
    // Where nobody leads, the replica that shall lead does it by itself.
    PassedQuestions* to = journal->replicas().active();
    if (to == nullptr) to = journal->replicas().named(transfer->to);
    co_return co_await pass(to, std::move(request),
                            "no active replica is connected to this node, nor the one that shall "
                            "lead");
  }
  if (std::holds_alternative<wire::ReplicaOrder>(request))
    co_return co_await pass(journal->replicas().active(), std::move(request),
                            "no active replica is connected to this node");
  co_return wire::Answer(tell_state(*journal));
}

Task<wire::Answer> ControlSession::promise(HostedJournal& journal, wire::PromiseRequest request) {
  // This candidate could not know of the other one. The higher epoch wins (protocol R72).
  const bool is_tie = told_nobody_writes_ && journal.lease().expects_candidate();
  if (!request.force && !is_tie && journal.lease().forbids())
    co_return refused(ErrorCode::kBusy,
                      fmt::format("journal {} on {}: {} is alive", journal_, node_.options.name,
                                  journal.state().writer_alive));
  JournalCopy::PromiseAnswer granted = co_await journal.promise(request.epoch, request.writer);
  if (auto* no = std::get_if<wire::Refusal>(&granted)) co_return wire::Answer(std::move(*no));
  auto& state = std::get<wire::CopyState>(granted);
  // Older writers are not answered since the promise was taken up, so this is the last of it.
  state.hold_rest = std::chrono::ceil<std::chrono::microseconds>(journal.lease().holds().rest());
  co_return wire::Answer(std::move(state));
}

// Protocol R99. An operator may look only once, so the first answer waits for a new probe.
Task<wire::Answer> ControlSession::roll_call(HostedJournal& journal, wire::ReplicasRequest request) {
  constexpr std::chrono::seconds kPauseForClients{60};
  DiskProbe& disk = node_.journals.disk();
  if (!request.of_client) journal.ask_for_tries();
  if (!request.of_client && !std::exchange(has_probed_, true)) {
    disk.write(std::chrono::seconds(0));
    kj::Promise<void> listed = journal.images().refresh();
    co_await disk.when_done(kHangTime + 2 * DiskProbe::kQuickAnswer);
    co_await kj::mv(listed);
  } else {
    disk.write(request.of_client && !request.of_node ? kPauseForClients : DiskProbe::kPause);
  }
  wire::RollCall call = journal.roll_call();
  call.lacks_image = journal.images().lacks_image() || has_lost_segment(journal.copy());
  const NodeStatus status = node_.status(request.of_node ? std::string() : journal_);
  call.verdict = verdict_of(status);
  call.share_problem = share_problem_of(status);
  co_return wire::Answer(std::move(call));
}

// Only the active process can do it. `nobody`: what is said when it is not connected here.
Task<wire::Answer> ControlSession::pass(PassedQuestions* to, wire::Request request,
                                        std::string nobody) {
  if (to == nullptr) co_return refused(ErrorCode::kNotFound, std::move(nobody));
  auto answered = co_await to->ask(std::move(request));
  if (!answered) co_return refused(answered.error());
  co_return std::move(*answered);
}

}  // namespace varve
