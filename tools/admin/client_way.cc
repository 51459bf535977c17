#include "tools/admin/client_way.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/deadline.h"
#include "library/wire/port_greeting.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kGreetingTimeout{5};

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
  kj::Promise<Result<submit_wire::ReplicaState>> greeting = greet_replica(seams, address);
  const Result<submit_wire::ReplicaState> state =
      co_await within(seams.clock, kGreetingTimeout, kj::mv(greeting), "connecting to " + address);
  if (state && state->replica == way.replica.id) {
    way.end = ClientWay::End::kOpen;
    way.text = address + " answers a client";
  } else if (state) {
    way.end = ClientWay::End::kClosed;
    way.text = address + " leads to another replica";
  } else if (state.error().code() == ErrorCode::kPermission) {
    way.end = ClientWay::End::kOpen;
    way.text = address + " takes a connection; this certificate may not submit there";
  } else {
    way.end = ClientWay::End::kClosed;
    way.text = state.error().text();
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
