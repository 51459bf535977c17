#include "journal/admin/quorum_survey.h"

#include "journal/quorum/status/replica_findings.h"
#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

// The status of all journals on a node may not fit into one message. Here two journals are too
// many.
class ManyJournals : public NodeFixture {
 protected:
  void SetUp() override {
    options_.render_status = [](const NodeStatus& status) {
      std::string text;
      for (const JournalCopyStatus& journal : status.journals)
        text += journal.name + std::string(600u << 10, '.');
      return text;
    };
    NodeFixture::SetUp();
    ASSERT_TRUE(honest_writer_goes_on());
  }
  void TearDown() override { node_ = nullptr; }
};

TEST_F(ManyJournals, do_not_make_one_of_them_look_wrong) {
  JournalUrl url;
  url.kind = JournalUrl::Kind::kQuorum;
  url.hosts = {kNodeAddress};
  url.name = "rm";
  const QuorumFindings findings =
      world_.wait(survey_quorum(client(), url, std::chrono::seconds(5)));
  ASSERT_EQ(findings.nodes.size(), 1u);
  EXPECT_EQ(findings.nodes[0].problem, "");
  EXPECT_TRUE(findings.nodes[0].state);
  EXPECT_TRUE(findings.nodes[0].details.starts_with("rm."));
  EXPECT_FALSE(objection_to_writing(find_replicas(findings)));
}

TEST_F(ManyJournals, are_too_many_for_one_answer_which_is_said) {
  EXPECT_EQ(refusal_of(wire::Request(wire::StatusRequest{}), ""), ErrorCode::kTooLarge);
}

}  // namespace
}  // namespace varve
