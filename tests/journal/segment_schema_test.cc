// A program that starts with another schema begins a new segment, in each kind of journal. A
// segment has one schema, by which the viewers read all of its transactions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <kj/debug.h>

#include <functional>

#include "editlog/format/control.h"
#include "journal/local/local_journal.h"
#include "journal/shared/shared_journal.h"
#include "tests/journal/sim_cluster.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

class SegmentSchemaTest : public ::testing::Test {
 protected:
  using Open = std::function<kj::Own<Journal>()>;

  ~SegmentSchemaTest() noexcept override {}

  template <typename Opened>
  kj::Own<Journal> journal_of(Result<Opened>&& opened) {
    KJ_ASSERT(opened.has_value(), opened.error().text().c_str());
    return kj::mv(*opened);
  }

  // One process: it starts with this schema, writes its name as a transaction, and dies.
  void live(const Open& open, const std::string& schema, std::uint64_t type = 0) {
    kj::Own<Journal> journal = open();
    auto writer =
        cluster_.world().wait(journal->become_writer({"rm", "host", SchemaInfo{"", type, schema}}));
    ASSERT_TRUE(writer) << writer.error().text();
    FrameBuilder builder(transaction_space(schema.size()));
    builder.add(as_bytes(schema));
    ASSERT_TRUE(cluster_.world().wait((*writer)->append(kj::mv(builder), RunOn::kDiskThread)));
  }

  // Each transaction, with the schema that its segment names.
  std::vector<std::string> read(const Open& open) {
    kj::Own<Journal> journal = open();
    auto reader = cluster_.world().wait(journal->read_after(journal->start()));
    EXPECT_TRUE(reader) << reader.error().text();
    std::vector<std::string> out;
    std::string schema;
    while (reader) {
      auto frames = cluster_.world().wait((*reader)->next());
      EXPECT_TRUE(frames) << frames.error().text();
      if (!frames || frames->empty()) break;
      for (const FrameView& frame : *frames)
        for (TransactionCursor c = frame.transactions(); c.next();) {
          if (frame.header->frame_kind() == FrameKind::kSegmentStart)
            schema = decode_segment_start(c.bytes()).value().schema_name;
          if (frame.header->frame_kind() == FrameKind::kData)
            out.push_back(std::string(as_text(c.bytes())) + " by " + schema);
        }
    }
    return out;
  }

  void expect_a_segment_for_each_schema(const Open& open) {
    for (const char* schema : {"old", "old", "new", "new", "old"}) live(open, schema);
    // The nodes learn from their next writer that everything is committed.
    live(open, "reader of the end");
    std::vector<std::string> all = read(open);
    ASSERT_GE(all.size(), 5u);
    all.resize(5);
    EXPECT_THAT(all,
                ElementsAre("old by old", "old by old", "new by new", "new by new", "old by old"));
  }

  SimCluster cluster_;
  LocalLogOptions options_{.segment_bytes = 64u << 10, .disk_reserve_bytes = 128u << 10};
};

TEST_F(SegmentSchemaTest, of_a_local_directory) {
  const Open open = [this] {
    return journal_of(cluster_.world().wait(
        LocalJournal::open(cluster_.client(), "/journal", options_, RollPolicy())));
  };
  expect_a_segment_for_each_schema(open);
}

TEST_F(SegmentSchemaTest, stays_when_nothing_has_changed) {
  const Open open = [this] {
    return journal_of(cluster_.world().wait(
        LocalJournal::open(cluster_.client(), "/journal", options_, RollPolicy())));
  };
  for (int life = 0; life < 3; ++life) live(open, "same");
  EXPECT_EQ(open()->segments().size(), 1u);
  live(open, "same", 7);
  EXPECT_EQ(open()->segments().size(), 2u) << "another type of transaction";
}

TEST_F(SegmentSchemaTest, of_a_shared_directory) {
  const Open open = [this] {
    return journal_of(cluster_.world().wait(
        SharedJournal::open(cluster_.client(), "/journal", options_, RollPolicy())));
  };
  expect_a_segment_for_each_schema(open);
}

TEST_F(SegmentSchemaTest, of_a_quorum) {
  cluster_.start_all();
  cluster_.format();
  const Open open = [this] {
    return journal_of(cluster_.world().wait(
        QuorumJournal::open(cluster_.client(), cluster_.url(), QuorumOptions())));
  };
  expect_a_segment_for_each_schema(open);
}

}  // namespace
}  // namespace varve
