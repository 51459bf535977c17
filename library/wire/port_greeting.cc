#include "library/wire/port_greeting.h"

#include <utility>
#include <variant>

#include "base/kj_error.h"
#include "base/result.h"

namespace varve {
namespace {

// Whatever answers at that address, its first messages are small.
constexpr ChannelLimits kGreetingLimits{.frames_bytes_max = 0, .control_bytes_max = 64U << 10U};

}  // namespace

Task<Result<submit_wire::ReplicaState>> greet_replica(Seams seams, std::string address) {
  using Connected = Result<kj::Own<kj::AsyncIoStream>>;
  kj::Promise<Connected> connecting = seams.network.connect(address).then(
      [](kj::Own<kj::AsyncIoStream> stream) -> Connected { return kj::mv(stream); },
      [](kj::Exception&& cause) -> Connected { return fail(ErrorCode::kClosed, cause_of(cause)); });
  CO_ASSIGN_OR_RETURN(kj::Own<kj::AsyncIoStream> stream, co_await kj::mv(connecting));
  StreamChannel channel(kj::mv(stream), address, kGreetingLimits);
  submit_wire::send(channel, submit_wire::Hello{});
  const Result<StreamMessage> received = co_await channel.receive();
  if (!received && received.error().code() == ErrorCode::kClosed)
    co_return fail(ErrorCode::kClosed, received.error().text() +
                                           " before it answered: it may want another certificate, "
                                           "or have too many connections");
  if (!received) co_return fail(received.error());
  CO_ASSIGN_OR_RETURN(submit_wire::Message answer, submit_wire::decode_with_head(*received));
  if (std::holds_alternative<submit_wire::Directory>(answer)) {
    CO_ASSIGN_OR_RETURN(const StreamMessage second, co_await channel.receive());
    CO_ASSIGN_OR_RETURN(answer, submit_wire::decode(second.control()));
  }
  if (const auto* state = std::get_if<submit_wire::ReplicaState>(&answer)) co_return *state;
  if (const auto* refusal = std::get_if<submit_wire::Refusal>(&answer))
    co_return fail(refusal->why);
  co_return fail(ErrorCode::kDamaged, address + " does not answer as a replica does");
}

}  // namespace varve
