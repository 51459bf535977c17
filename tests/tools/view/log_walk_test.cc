// A walk through a log whose writer purges a segment, and uses its file again.
#include "tools/view/log_walk.h"

#include "editlog/format/directory_survey.h"
#include "tests/editlog/log_fixture.h"

namespace varve {
namespace {

class LogWalkBesideAWriter : public LogFixture {
 protected:
  LogWalkBesideAWriter() {
    options_.segment_bytes = 4u << 20;  // more than a walk reads ahead
    open();
    for (int segment = 0; segment < 2; ++segment) {
      for (int frame = 0; frame < 30; ++frame) append({100'000});
      roll();
      settle();
    }
    const LogWalk::OnDamage count = [this](const Error&) { ++damages_; };
    walk_ = take(world_.wait(LogWalk::open(world_.seams(), kLogPath, count)));
  }
  ~LogWalkBesideAWriter() noexcept override {}

  // What a walk that has the first file open sees when that file has become a later segment.
  void use_first_file_again() {
    const std::vector<SegmentInfo> segments = log_->segments();
    const std::string later = content(file_name(segments[1].name));
    world_.disk().write_at(path(file_name(segments[0].name)), 0, as_bytes(later));
  }
  void expect_the_walk_to_end_in_the_first_segment() {
    while (true) {
      const auto frame = world_.wait(walk_->next());
      if (!frame) {
        EXPECT_EQ(frame.error().code(), ErrorCode::kNotFound) << frame.error().text();
        break;
      }
      ASSERT_TRUE(*frame);
      ASSERT_LE((*frame)->header->last(), log_->segments()[0].last);
    }
    EXPECT_EQ(damages_, 0);
  }

  int damages_ = 0;
  kj::Own<LogWalk> walk_;
};

TEST_F(LogWalkBesideAWriter, gives_no_frames_of_the_next_use_of_the_file_that_it_reads) {
  take(world_.wait(walk_->next()));
  use_first_file_again();
  expect_the_walk_to_end_in_the_first_segment();
}

TEST_F(LogWalkBesideAWriter, gives_no_frames_of_the_next_use_of_the_file_that_it_opens) {
  use_first_file_again();
  expect_the_walk_to_end_in_the_first_segment();
}

}  // namespace
}  // namespace varve
