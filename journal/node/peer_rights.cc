#include "journal/node/peer_rights.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "base/host_port.h"
#include "editlog/format/control.h"
#include "journal/wire/copy_removal.h"

namespace varve {
namespace {

// A right that is needed, and what for. Null: every peer with any right may do it.
struct Need {
  bool PeerRights::*right = nullptr;
  const char* doing = "";
};

struct DoingOf {
  const char* operator()(const wire::AddMember&) const { return "change members"; }
  const char* operator()(const wire::RemoveMember&) const { return "change members"; }
  const char* operator()(const wire::PauseElections&) const { return "pause or resume elections"; }
  const char* operator()(const wire::RaiseLevel&) const { return "finalize an upgrade"; }
  const char* operator()(const wire::SetLease&) const { return "set the election timeout"; }
};

struct NeedOf {
  Need operator()(const wire::OpenControl&) const { return {}; }
  Need operator()(const wire::OpenAppend&) const { return {&PeerRights::write, "write"}; }
  Need operator()(const wire::OpenRead&) const { return {&PeerRights::read, "read"}; }
  Need operator()(const wire::OpenReadImage&) const { return {&PeerRights::read, "read"}; }
  Need operator()(const wire::OpenWriteImage&) const { return {&PeerRights::write, "write"}; }
  Need operator()(const wire::OpenSigns&) const { return {&PeerRights::write, "write"}; }
  Need operator()(const wire::ReplicaInfo&) const {
    return {&PeerRights::write, "write, so it cannot take part in elections"};
  }

  Need operator()(const wire::StateRequest&) const { return {}; }
  Need operator()(const wire::StatusRequest&) const { return {}; }
  Need operator()(const wire::SegmentsRequest&) const { return {}; }
  Need operator()(const wire::OutcomeRequest&) const { return {}; }
  Need operator()(const wire::ImagesRequest& request) const {
    return request.room_bytes == 0 ? Need() : Need{&PeerRights::write, "write"};
  }
  Need operator()(const wire::ReplicasRequest&) const { return {}; }
  Need operator()(const wire::BackupsRequest&) const { return {&PeerRights::read, "read"}; }
  Need operator()(const wire::TransferRequest&) const {
    return {&PeerRights::admin, "name another active replica"};
  }
  Need operator()(const wire::ReplicaOrder&) const {
    return {&PeerRights::admin, "give orders to the active replica"};
  }
  Need operator()(const wire::PromiseRequest&) const { return {&PeerRights::write, "write"}; }
  Need operator()(const wire::PurgeRequest& request) const {
    if (wire::copy_to_remove(request)) return {&PeerRights::admin, "remove a journal"};
    return {&PeerRights::write, "write"};
  }
  Need operator()(const wire::FormatRequest&) const { return {&PeerRights::admin, "format"}; }
  Need operator()(const wire::ChangeRequest& request) const {
    return {&PeerRights::admin, std::visit(DoingOf(), request.change)};
  }
};

std::optional<wire::Refusal> refusal_without(const PeerRights& rights, Need need,
                                             const std::string& more) {
  if (need.right == nullptr || rights.*need.right) return std::nullopt;
  return wire::Refusal{
      ErrorCode::kPermission,
      fmt::format("the certificate's name is not allowed to {}{}", need.doing, more), Epoch{0}};
}

}  // namespace

std::optional<wire::Refusal> objection(const PeerRights& rights, const wire::Open& open) {
  if (!rights.any())
    return wire::Refusal{ErrorCode::kPermission,
                         "none of the names in the certificate may do anything here", Epoch{0}};
  std::string more;
  if (std::holds_alternative<wire::OpenRead>(open.kind))
    more =
        fmt::format(" journal {}: it is none of this node's readers, and not the host of a member",
                    open.journal);
  return refusal_without(rights, std::visit(NeedOf(), open.kind), more);
}

std::optional<wire::Refusal> objection(const PeerRights& rights, const wire::Request& request) {
  if (rights.write && wire::asks_for_test_record(request)) return std::nullopt;
  // A writer needs the backups' entries for a purge, and an operator for a close.
  if ((rights.write || rights.admin) && std::holds_alternative<wire::BackupsRequest>(request))
    return std::nullopt;
  return refusal_without(rights, std::visit(NeedOf(), request), "");
}

bool replaces_own_copy(const PeerIdentity& peer, const wire::Request& request,
                       const std::string& members) {
  const auto is_own = [&peer](const std::string& address) {
    return peer.has_name(parse_host_port(address).value_or(HostPort()).host);
  };
  // A copy that its own configuration does not name founds no journal.
  if (const auto* format = std::get_if<wire::FormatRequest>(&request)) {
    const auto first = decode_configuration(as_bytes(format->start.configuration));
    return first && !first->members.empty() &&
           std::ranges::count(first->members, format->disk, &Member::disk) == 0;
  }
  const auto* change = std::get_if<wire::ChangeRequest>(&request);
  if (change == nullptr || change->force) return false;
  if (const auto* add = std::get_if<wire::AddMember>(&change->change)) return is_own(add->address);
  const auto* remove = std::get_if<wire::RemoveMember>(&change->change);
  const auto now = decode_configuration(as_bytes(members));
  return remove != nullptr && now && std::ranges::any_of(now->members, [&](const Member& member) {
           return member.disk == remove->disk && is_own(member.address);
         });
}

}  // namespace varve
