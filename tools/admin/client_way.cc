#include "tools/admin/client_way.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>
#include <variant>

#include "base/deadline.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "library/wire/submit_wire.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kGreetingPatience{5};
// Whatever answers at that address, its first messages are small.
constexpr ChannelLimits kGreetingLimits{.frames_bytes_max = 0, .control_bytes_max = 64U << 10U};

// kPermission: the replica has taken the connection, and this certificate may not submit.
Task<Result<submit_wire::Standing>> greet_replica(Seams seams, std::string address) {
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
  if (const auto* standing = std::get_if<submit_wire::Standing>(&answer)) co_return *standing;
  if (const auto* refusal = std::get_if<submit_wire::Refusal>(&answer))
    co_return fail(refusal->why);
  co_return fail(ErrorCode::kDamaged, address + " does not answer as a replica does");
}

Task<ClientWay> try_client_way(Seams seams, wire::ReplicaInfo replica) {
  ClientWay way{std::move(replica), ClientWay::End::kUntried, ""};
  const std::string& address = way.replica.address;
  const wire::Readiness& told = way.replica.readiness;
  const bool has_certificate = seams.network.certificate_end_s() != 0;
  if (has_certificate != (told.certificate_end_s != 0)) {
    way.text = has_certificate ? address + " takes no certificates, and this program shows one"
                               : address + " wants a certificate: give one by --profile";
    co_return way;
  }
  kj::Promise<Result<submit_wire::Standing>> greeting = greet_replica(seams, address);
  const Result<submit_wire::Standing> standing =
      co_await within(seams.clock, kGreetingPatience, kj::mv(greeting), "connecting to " + address);
  if (standing && standing->replica == way.replica.id) {
    way.end = ClientWay::End::kOpen;
    way.text = address + " answers a client";
  } else if (standing) {
    way.end = ClientWay::End::kClosed;
    way.text = address + " leads to another replica";
  } else if (standing.error().code() == ErrorCode::kPermission) {
    way.end = ClientWay::End::kOpen;
    way.text = address + " takes a connection; this certificate may not submit there";
  } else {
    way.end = ClientWay::End::kClosed;
    way.text = standing.error().text();
  }
  co_return way;
}

}  // namespace

Task<std::vector<ClientWay>> try_client_ways(Seams seams, std::vector<FoundReplica> replicas) {
  std::vector<kj::Promise<ClientWay>> trying;
  for (FoundReplica& found : replicas) {
    if (!found.info.readiness.listens) continue;
    kj::Promise<ClientWay> one = try_client_way(seams, std::move(found.info));
    trying.push_back(one.eagerlyEvaluate(nullptr));
  }
  std::vector<ClientWay> ways;
  for (kj::Promise<ClientWay>& one : trying) {
    ClientWay way = co_await kj::mv(one);
    ways.push_back(std::move(way));
  }
  co_return ways;
}

}  // namespace varve
