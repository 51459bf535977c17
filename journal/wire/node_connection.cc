#include "journal/wire/node_connection.h"

#include <fmt/format.h>

#include <optional>

#include "base/deadline.h"
#include "base/dial_limiter.h"
#include "base/kj_error.h"
#include "base/known_addresses.h"
#include "base/result.h"
#include "journal/member_addresses.h"
#include "journal/wire/oldest_peer.h"
#include "journal/wire/stall_guard.h"

namespace varve {
namespace {

// Without a throw: that is slow, and a takeover meets dead nodes.
kj::Promise<Result<kj::Own<kj::AsyncIoStream>>> connect(Network& network, std::string address) {
  using Connected = Result<kj::Own<kj::AsyncIoStream>>;
  return network.connect(address).then(
      [](kj::Own<kj::AsyncIoStream> stream) -> Connected { return kj::mv(stream); },
      [address](kj::Exception&& cause) -> Connected {
        return fail(ErrorCode::kClosed, failure_while("connecting to " + address, cause));
      });
}

Task<Result<OpenedConnection>> do_open(Seams seams, std::string address, wire::Open open) {
  CO_ASSIGN_OR_RETURN(kj::Own<kj::AsyncIoStream> stream, co_await connect(seams.network, address));
  OpenedConnection connection;
  connection.channel = kj::heap<StreamChannel>(kj::mv(stream), address);
  connection.channel->send(control_head(StreamKind::kOpen), wire::encode(open));
  auto received = co_await connection.channel->receive();
  // A client that knows the journal has been answered before, so this node has probably ended.
  if (!received && received.error().code() == ErrorCode::kClosed && open.namespace_id.is_nil())
    co_return fail(ErrorCode::kClosed, received.error().text() +
                                           " before it answered: it may want a certificate or "
                                           "another one (--profile), or have too many connections");
  CO_ASSIGN_OR_RETURN(const StreamMessage answer, std::move(received));
  if (answer.head.stream_kind() != StreamKind::kOpened)
    co_return fail(
        ErrorCode::kDamaged,
        fmt::format("{} answered the opening of a connection with something else", address));
  CO_ASSIGN_OR_RETURN(connection.opened, wire::decode_opened(answer.control()));
  if (const auto* facts = std::get_if<wire::NodeFacts>(&connection.opened))
    CO_TRY(check_release_of("the journal node " + address, facts->version));
  // The state of a copy names no release.
  if (const auto* copy = std::get_if<wire::CopyState>(&connection.opened);
      copy != nullptr && !copy->is_after_oldest_peer)
    co_return fail(peer_is_too_old("the journal node " + address));
  co_return kj::mv(connection);
}

}  // namespace

StreamHead control_head(StreamKind kind, std::uint64_t number) {
  StreamHead head;
  head.kind = static_cast<std::uint16_t>(kind);
  head.number = number;
  return head;
}

Task<Result<OpenedConnection>> open_connection(Seams seams, std::string address, wire::Open open,
                                               std::chrono::nanoseconds patience) {
  CO_ASSIGN_OR_RETURN(OpenedConnection connection,
                      co_await open_or_be_refused(seams, address, std::move(open), patience));
  if (const auto* refused = std::get_if<wire::Refusal>(&connection.opened))
    co_return fail(refused->error().within(address));
  co_return kj::mv(connection);
}

Task<Result<OpenedConnection>> open_or_be_refused(Seams seams, std::string address, wire::Open open,
                                                  std::chrono::nanoseconds patience) {
  std::string doing = fmt::format("connecting to {}", address);
  DialLimiter::Turn turn;
  if (DialLimiter* turns = seams.network.dial_limiter())
    turn = co_await turns->take(seams, address);
  const std::string host = address.substr(0, address.rfind(':'));
  kj::Promise<Result<OpenedConnection>> opening =
      do_open(seams, std::move(address), std::move(open));
  Result<OpenedConnection> opened = co_await within(seams.clock, patience, kj::mv(opening), doing);
  const KnownAddresses* known = KnownAddresses::of(seams.network);
  if (!opened && opened.error().code() == ErrorCode::kIo && known != nullptr &&
      known->is_waiting_for(host)) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(patience).count();
    co_return fail(ErrorCode::kIo,
                   fmt::format("{}: looking up the name {}: no answer from the name server "
                               "within {} ms",
                               doing, host, ms));
  }
  co_return kj::mv(opened);
}

Task<Result<kj::Own<NodeConnection>>> NodeConnection::open(Seams seams, std::string address,
                                                           wire::Open open,
                                                           std::chrono::nanoseconds patience) {
  CO_ASSIGN_OR_RETURN(
      OpenedConnection connection,
      co_await open_connection(seams, std::move(address), std::move(open), patience));
  co_return kj::heap<NodeConnection>(seams, kj::mv(connection), patience);
}

NodeConnection::NodeConnection(Seams seams, OpenedConnection connection,
                               std::chrono::nanoseconds patience)
    : seams_(seams),
      channel_(kj::mv(connection.channel)),
      opened_(std::move(connection.opened)),
      patience_(patience) {}

kj::Promise<Result<wire::Answer>> NodeConnection::ask_for_answer(wire::Request request) {
  return unless_silent(seams_.clock, *channel_, patience_, do_ask(std::move(request)),
                       fmt::format("asking {}", channel_->peer()));
}

kj::Promise<Result<wire::Answer>> NodeConnection::ask(wire::Request request) {
  return ask_for_answer(std::move(request))
      .then([this](Result<wire::Answer>&& answer) -> Result<wire::Answer> {
        if (!answer) return kj::mv(answer);
        if (const auto* refused = std::get_if<wire::Refusal>(&*answer))
          return fail(refused->error().within(channel_->peer()));
        return kj::mv(answer);
      });
}

Task<Result<wire::Segments>> NodeConnection::list_segments() {
  wire::Request request = wire::SegmentsRequest{};
  CO_ASSIGN_OR_RETURN(wire::Answer answer, co_await ask(std::move(request)));
  auto* held = std::get_if<wire::Segments>(&answer);
  if (held == nullptr)
    co_return fail(ErrorCode::kDamaged, fmt::format("{} did not list its segments", address()));
  co_return std::move(*held);
}

Task<Result<wire::Answer>> NodeConnection::do_ask(wire::Request request) {
  const Turns::Turn turn = co_await turns_.take();
  const std::uint64_t number = ++number_;
  channel_->send(control_head(StreamKind::kRequest, number), wire::encode(request));
  while (true) {
    CO_ASSIGN_OR_RETURN(const StreamMessage message, co_await channel_->receive());
    if (message.head.stream_kind() != StreamKind::kAnswer)
      co_return fail(ErrorCode::kDamaged,
                     fmt::format("{} sent something else than an answer", channel_->peer()));
    if (message.head.number != number) continue;  // of a question that was given up
    co_return wire::decode_answer(message.control());
  }
}

// A node also tells its state when a connection is opened.
Task<Result<wire::CopyState>> ask_for_state(Seams seams, std::string address,
                                            JournalIdentity journal,
                                            kj::Own<NodeConnection>& connection,
                                            std::chrono::nanoseconds patience) {
  kj::Own<NodeConnection> used = kj::mv(connection);
  std::optional<wire::CopyState> state;
  if (used.get() == nullptr) {
    wire::Open open = wire::Open::of(journal);
    CO_ASSIGN_OR_RETURN(used,
                        co_await NodeConnection::open(seams, address, std::move(open), patience));
    if (const auto* told = std::get_if<wire::CopyState>(&used->opened())) state = *told;
  } else {
    wire::Request request = wire::StateRequest{};
    CO_ASSIGN_OR_RETURN(wire::Answer answer, co_await used->ask(std::move(request)));
    if (auto* told = std::get_if<wire::CopyState>(&answer)) state = std::move(*told);
  }
  if (!state) co_return fail(ErrorCode::kNotFound, fmt::format("{} has no such journal", address));
  if (!is_another_node(state->configuration.bytes, address, state->disk)) connection = kj::mv(used);
  co_return *std::move(state);
}

std::uint64_t certificate_state(Seams seams) {
  const bool has_expired = seams.network.certificate_end_s() <= seams.clock.wall_us() / 1'000'000;
  return 2 * seams.network.certificate_changes() + (has_expired ? 1 : 0);
}

}  // namespace varve
