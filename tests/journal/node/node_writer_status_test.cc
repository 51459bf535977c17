// Whom a node calls its journal's writer.
#include <optional>

#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

class NodeWriterStatus : public NodeFixture {
 protected:
  void TearDown() override { node_ = nullptr; }
  JournalCopyStatus status_of(const std::string& journal) {
    const NodeStatus node = world_.wait(node_->status());
    for (const JournalCopyStatus& copy : node.journals)
      if (copy.name == journal) return copy;
    return {};
  }
};

TEST_F(NodeWriterStatus, a_fenced_writer_that_stays_connected_is_the_writer_no_more) {
  AppendConnection writer(world_, client());
  ASSERT_TRUE(ask("rm", wire::PromiseRequest{Epoch{5}, {1, 1}, true}));
  writer.open(to_append(Epoch{5}, {1, 1}));
  EXPECT_TRUE(status_of("rm").writer_connected);
  EXPECT_EQ(status_of("rm").writer, "writer");

  ASSERT_TRUE(ask("rm", wire::PromiseRequest{Epoch{6}, {2, 2}, true}));
  EXPECT_FALSE(status_of("rm").writer_connected);
  EXPECT_EQ(status_of("rm").writer, "");
  EXPECT_EQ(refusal_of(wire::Request(wire::ChangeRequest{wire::AddMember{{1, 2}, "n9:1"}, true})),
            ErrorCode::kNotFound)
      << "a fenced writer is not asked to change members";
}

TEST_F(NodeWriterStatus, the_last_ten_reigns_are_told_newest_first) {
  for (std::uint64_t epoch = 5; epoch < 20; ++epoch) {
    AppendConnection writer(world_, client());
    ASSERT_TRUE(ask("rm", wire::PromiseRequest{Epoch{epoch}, {1, epoch}, true}));
    writer.open(to_append(Epoch{epoch}, {1, epoch}));
    AppendConnection again(world_, client());
    again.open(to_append(Epoch{epoch}, {1, epoch}));
  }
  const std::vector<ReignStatus> reigns = status_of("rm").reigns;
  ASSERT_EQ(reigns.size(), 10u);
  EXPECT_EQ(reigns.front().epoch, Epoch{19});
  EXPECT_EQ(reigns.back().epoch, Epoch{10});
  EXPECT_EQ(reigns.front().writer, "writer");
}

TEST_F(NodeWriterStatus, each_reign_tells_why_the_one_before_it_ended) {
  std::optional<AppendConnection> writer;
  const auto reign = [&](std::uint64_t epoch) {
    EXPECT_TRUE(ask("rm", wire::PromiseRequest{Epoch{epoch}, {1, epoch}, true}));
    writer.emplace(world_, client());
    writer->open(to_append(Epoch{epoch}, {1, epoch}));
    return status_of("rm").reigns.front();
  };
  EXPECT_EQ(reign(5).reason, "");

  writer.reset();
  pass(std::chrono::milliseconds(30));
  const ReignStatus after_death = reign(6);
  EXPECT_EQ(after_death.reason, "writer stopped, died, or lost its connection");
  EXPECT_NEAR(static_cast<double>(after_death.pause_us), 30'000, 2'000);

  pass(std::chrono::seconds(3));
  const ReignStatus after_silence = reign(7);
  EXPECT_EQ(after_silence.reason, "writer was not heard for a whole election timeout");
  EXPECT_NEAR(static_cast<double>(after_silence.pause_us), 3'000'000, 20'000);

  EXPECT_EQ(reign(8).reason, "writer was deposed while it led");
}

TEST_F(NodeWriterStatus, a_writer_that_has_gone_is_remembered_until_the_next_promise) {
  ASSERT_TRUE(honest_writer_goes_on("rm"));
  pass(std::chrono::milliseconds(100));
  EXPECT_FALSE(status_of("rm").writer_connected);
  EXPECT_EQ(status_of("rm").writer, "writer");
  ASSERT_TRUE(ask("rm", wire::PromiseRequest{Epoch{copy().fence().value + 1}, {2, 2}, true}));
  EXPECT_EQ(status_of("rm").writer, "");
}

}  // namespace
}  // namespace varve
