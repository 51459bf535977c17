// A Client that was started with the addresses of nodes which are all gone by now.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "base/real/real_seams.h"
#include "journal/admin/member_change.h"
#include "journal/admin/quorum_format.h"
#include "tests/journal/noting_watcher.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "varve/client.h"
#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace varve {
namespace {

TEST(ReplacedMembersTest, R78_a_client_finds_the_leader_when_its_first_members_are_gone) {
  TempDirectory directory;
  std::array<std::unique_ptr<EmbeddedNode>, 2> nodes;
  std::array<std::string, 2> addresses;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    EmbeddedNodeOptions options;
    options.directory = directory.path("node" + std::to_string(i));
    options.listen = "localhost:0";
    options.segment_bytes_max = 1u << 20;
    options.disk_reserve_bytes = 1u << 20;
    auto node = EmbeddedNode::start(options);
    ASSERT_TRUE(node) << node.error().text();
    nodes[i] = std::move(*node);
    addresses[i] = "localhost:" + std::to_string(nodes[i]->port());
  }
  Options options;
  options.journal = "quorum://" + addresses[0] + "/rm";
  options.image_directory = directory.path("images");
  const JournalUrl url = *parse_journal_url(options.journal);
  RealSeams real;
  kj::Promise<Result<Configuration>> formatting =
      format_quorum(real.seams(), url, {}, std::chrono::seconds(10));
  ASSERT_TRUE(real.mailbox().run_until(kj::mv(formatting)));
  LedgerMachine state;
  ReplicaOptions roles;
  roles.listen = "127.0.0.1:0";
  const auto replica = Replica::start(options, roles, state);
  ASSERT_TRUE(replica) << replica.error().text();

  ClientOptions client_options;
  client_options.journal = options.journal;
  client_options.patience = std::chrono::seconds(10);
  const auto client = Client::open(client_options);
  ASSERT_TRUE(client) << client.error().text();
  ASSERT_TRUE((*client)->active_address());

  NotingWatcher watcher;
  MemberChange change(real.seams(), url, MemberChangeOptions(), watcher);
  kj::Promise<Result<void>> adding = change.add(addresses[1]);
  ASSERT_TRUE(real.mailbox().run_until(kj::mv(adding)));
  kj::Promise<Result<void>> removing = change.remove(addresses[0], false);
  ASSERT_TRUE(real.mailbox().run_until(kj::mv(removing)));
  std::this_thread::sleep_for(std::chrono::seconds(3));  // an idle client asks once a second
  nodes[0] = nullptr;

  const auto active = (*client)->active_address();
  ASSERT_TRUE(active) << active.error().text();
  EXPECT_EQ(*active, "127.0.0.1:" + std::to_string((*replica)->port()));
}

}  // namespace
}  // namespace varve
