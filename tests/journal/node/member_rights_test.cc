// What a peer may do by its certificate, where the journal itself has a say in it.
#include <gmock/gmock.h>

#include "journal/admin/rights_check.h"
#include "journal/node/peer_roles.h"
#include "journal/wire/frame_stream.h"
#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::Contains;
using ::testing::HasSubstr;

class NamedPeer final : public PeerIdentity {
 public:
  explicit NamedPeer(std::string name) : name_(std::move(name)) {}
  ~NamedPeer() noexcept(false) override {}
  bool has_name(const std::string& name) const override { return name == name_; }
  std::vector<std::string> names() const override { return {name_}; }

 private:
  std::string name_;
};

// A network with certificates, as far as a node can tell: every peer that connects shows one for
// `name`.
class CertifiedNetwork final : public Network {
 public:
  CertifiedNetwork(Network& network, const std::string& name) : network_(network), name_(name) {}
  ~CertifiedNetwork() noexcept(false) override {}
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override {
    return network_.connect(std::move(address));
  }
  kj::Promise<kj::Own<Listener>> listen(std::string address) override {
    return network_.listen(std::move(address))
        .then([this](kj::Own<Listener>&& listener) -> kj::Own<Listener> {
          return kj::heap<CertifiedListener>(kj::mv(listener), name_);
        });
  }

 private:
  class CertifiedListener final : public Listener {
   public:
    CertifiedListener(kj::Own<Listener> listener, const std::string& name)
        : listener_(kj::mv(listener)), name_(name) {}
    ~CertifiedListener() noexcept(false) override {}
    kj::Promise<Accepted> accept() override {
      return listener_->accept().then([this](Accepted&& accepted) {
        accepted.identity = kj::heap<NamedPeer>(name_);
        return kj::mv(accepted);
      });
    }
    unsigned port() const override { return listener_->port(); }

   private:
    kj::Own<Listener> listener_;
    const std::string& name_;
  };

  Network& network_;
  const std::string& name_;
};

class MemberRights : public NodeFixture {
 protected:
  ~MemberRights() noexcept override {}
  void SetUp() override {
    options_.rights = [this](const PeerIdentity* peer) { return roles_.of(peer); };
    node_ = varve::take(
        world_.wait(JournalNode::start(world_.machine("n1").seams().over(network_), options_)));
    for (const char* name : {"rm", "other"}) ASSERT_TRUE(format(name));
    ASSERT_TRUE(honest_writer_goes_on());
  }
  void TearDown() override { node_ = nullptr; }
  // kExists: it may.
  ErrorCode refusal_to_read(const std::string& journal = "rm") {
    wire::Open open = opening(journal);
    open.kind = wire::OpenRead{{copy(journal).log()->start().position}, {}};
    return refusal_of(std::move(open));
  }

  kj::Own<NodeConnection> open_as(const std::string& peer) {
    peer_ = peer;
    return varve::take(
        world_.wait(NodeConnection::open(client(), kNodeAddress, opening(), seconds(30))));
  }
  bool is_served(NodeConnection& connection) {
    return world_.wait(connection.ask(wire::StateRequest{})).has_value();
  }

  PeerRoles roles_{true, {"rm1"}, {"rm1"}, {"rm1", "ops"}};
  std::string peer_ = "rm1";
  CertifiedNetwork network_{world_.machine("n1").seams().network, peer_};
};

TEST_F(MemberRights, a_member_reads_though_it_is_in_no_list) {
  EXPECT_EQ(refusal_to_read(), ErrorCode::kExists);
  peer_ = "n1";  // as the journal's configuration has it
  EXPECT_EQ(refusal_to_read(), ErrorCode::kExists);
  EXPECT_EQ(refusal_of(opening()), ErrorCode::kExists);
  EXPECT_EQ(refusal_of(to_append(Epoch{9}, {9, 9})), ErrorCode::kPermission)
      << "to read is not to write";
  EXPECT_EQ(refusal_of(wire::Request(format_request())), ErrorCode::kPermission);
}

TEST_F(MemberRights, R165_a_writer_replaces_only_its_own_member_and_founds_no_journal) {
  const wire::CopyState state = copy("rm").state();
  const auto may = [&state](const char* peer, const auto& change, bool force = false) {
    wire::ChangeRequest request;
    request.change = change;
    request.force = force;
    return replaces_own_copy(NamedPeer(peer), request, state.configuration.bytes);
  };
  EXPECT_TRUE(may("n1", wire::RemoveMember{state.disk}));
  EXPECT_FALSE(may("n1", wire::RemoveMember{state.disk}, true));
  EXPECT_FALSE(may("n2", wire::RemoveMember{state.disk}));
  EXPECT_TRUE(may("n1", wire::AddMember{.address = kNodeAddress}));
  EXPECT_FALSE(may("n2", wire::AddMember{.address = kNodeAddress}));
  EXPECT_FALSE(replaces_own_copy(NamedPeer("n1"), format_request(), ""));
}

TEST_F(MemberRights, R165_a_node_without_a_copy_sends_a_writer_to_the_next_node) {
  roles_ = PeerRoles(true, {"rm1"}, {}, {"ops"});
  wire::ChangeRequest request;
  request.change = wire::RemoveMember{copy("rm").state().disk};
  EXPECT_EQ(refusal_of(wire::Request(request), "lost"), ErrorCode::kNotFound);
  EXPECT_EQ(refusal_of(wire::Request(request)), ErrorCode::kPermission);
}

TEST_F(MemberRights, who_is_no_member_is_refused_and_the_node_says_so_in_its_log) {
  for (const char* name : {"n4", "n", "ops"}) {
    peer_ = name;
    EXPECT_EQ(refusal_to_read(), ErrorCode::kPermission) << name;
    pass(seconds(2));
  }
  EXPECT_THAT(world_.log_lines(),
              Contains(HasSubstr(
                  "a peer was refused: the certificate's name is not allowed to read journal rm")));
}

TEST_F(MemberRights, a_connection_ends_when_its_peer_loses_a_right) {
  auto of_admin = open_as("ops");
  auto of_writer = open_as("rm1");
  auto of_member = open_as("n1");
  roles_.admins = {"rm1"};
  roles_.readers = {"rm1", "ops"};
  node_->review_rights();
  EXPECT_FALSE(is_served(*of_admin));
  EXPECT_TRUE(is_served(*of_writer));
  EXPECT_TRUE(is_served(*of_member));
  roles_.writers = {};
  node_->review_rights();
  EXPECT_FALSE(is_served(*of_writer));
}

TEST_F(MemberRights, a_flood_of_refusals_does_not_fill_the_log) {
  peer_ = "n4";
  const std::size_t lines = world_.log_lines().size();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(refusal_to_read(), ErrorCode::kPermission);
  EXPECT_LT(world_.log_lines().size() - lines, 5u);
}

TEST_F(MemberRights, the_right_to_write_is_known_before_there_is_a_journal) {
  JournalUrl url;
  url.kind = JournalUrl::Kind::kQuorum;
  url.hosts = {kNodeAddress};
  for (const char* journal : {"rm", "new"}) {
    url.name = journal;
    peer_ = "rm1";
    EXPECT_TRUE(world_.wait(check_right_to_write(client(), url, seconds(5))));
    peer_ = "ops";
    const auto refused = world_.wait(check_right_to_write(client(), url, seconds(5)));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), ErrorCode::kPermission);
    EXPECT_THAT(refused.error().text(), HasSubstr("`writers`"));
  }
  url.name = "rm";
  EXPECT_EQ(world_.wait(check_right_to_read(client(), url, seconds(5))).error().code(),
            ErrorCode::kPermission);
  peer_ = "rm1";
  EXPECT_TRUE(world_.wait(check_right_to_read(client(), url, seconds(5))));
}

}  // namespace
}  // namespace varve
