#include "journal/node/peer_rights.h"

#include <gtest/gtest.h>

#include "journal/wire/copy_removal.h"

namespace varve {
namespace {

constexpr PeerRights kNone{.write = false, .read = false, .admin = false, .name = {}};

// The rights, each alone, that are enough for this.
template <typename Wanted>
std::string enough_for(const Wanted& wanted) {
  std::string found;
  const auto try_right = [&](bool PeerRights::*right, char letter) {
    PeerRights rights = kNone;
    rights.*right = true;
    if (!objection(rights, wanted)) found += letter;
  };
  try_right(&PeerRights::write, 'w');
  try_right(&PeerRights::read, 'r');
  try_right(&PeerRights::admin, 'a');
  return found;
}

wire::Open open(wire::Open::Kind kind) {
  wire::Open open;
  open.kind = std::move(kind);
  return open;
}

TEST(PeerRights, each_connection_needs_its_own) {
  EXPECT_EQ(enough_for(open(wire::OpenControl{})), "wra");
  EXPECT_EQ(enough_for(open(wire::OpenAppend{})), "w");
  EXPECT_EQ(enough_for(open(wire::OpenRead{})), "r");
  EXPECT_TRUE(objection(kNone, open(wire::OpenControl{})));
}

TEST(PeerRights, each_request_needs_its_own) {
  EXPECT_EQ(enough_for(wire::Request(wire::StateRequest{})), "wra");
  EXPECT_EQ(enough_for(wire::Request(wire::StatusRequest{})), "wra");
  EXPECT_EQ(enough_for(wire::removal_of_copy(Uuid{1, 2})), "a");
  EXPECT_EQ(enough_for(wire::Request(wire::PromiseRequest{})), "w");
  EXPECT_EQ(enough_for(wire::Request(wire::PurgeRequest{})), "w");
  EXPECT_EQ(enough_for(wire::Request(wire::ImagesRequest{.room_bytes = 1})), "w");
  EXPECT_EQ(enough_for(wire::Request(wire::FormatRequest{})), "a");
  EXPECT_EQ(enough_for(wire::Request(wire::ChangeRequest{})), "a");
}

TEST(PeerRights, a_refused_change_is_named) {
  const auto refusal = [](const wire::ChangeRequest& change) {
    return objection(kNone, wire::Request(change)).value().text;
  };
  const std::string start = "the certificate's name is not allowed to ";
  EXPECT_EQ(refusal({wire::RemoveMember{}}), start + "change members");
  EXPECT_EQ(refusal({wire::PauseElections{}}), start + "pause or resume elections");
  EXPECT_EQ(refusal({wire::RaiseLevel{}}), start + "finalize an upgrade");
  EXPECT_EQ(refusal({wire::SetLease{}}), start + "set the election timeout");
}

}  // namespace
}  // namespace varve
