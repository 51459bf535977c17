// What a program does with a log that a later version has raised to a higher level (protocol R46).
#include "editlog/format/log_level.h"

#include <gmock/gmock.h>

#include "tests/editlog/log_fixture.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class HigherLevel : public LogFixture {
 protected:
  static std::string configuration_of(std::uint32_t level) {
    Configuration configuration;
    configuration.txid = TxId{1};
    configuration.level = level;
    return encode(configuration);
  }
  FramePtr record_of(std::uint32_t level) {
    Configuration configuration;
    configuration.txid = source_.end().txid.next();
    configuration.level = level;
    return source_.seal(FrameKind::kConfiguration, false, {encode(configuration)});
  }
};

TEST_F(HigherLevel, is_not_read) {
  EXPECT_TRUE(check_level(configuration_of(0)));
  EXPECT_TRUE(check_level(configuration_of(newest_level())));
  const auto newer = check_level(configuration_of(newest_level() + 1));
  ASSERT_FALSE(newer);
  EXPECT_EQ(newer.error().code(), ErrorCode::kNewerLayout);
}

TEST_F(HigherLevel, log_is_not_opened) {
  open_and_commit();
  append({100});
  append_frames({record_of(newest_level())});
  kill_and_reopen();
  append_frames({record_of(newest_level() + 1)});
  kill();
  const auto before = contents();
  const auto error = open_fails();
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code(), ErrorCode::kNewerLayout);
  EXPECT_THAT(error->text(), HasSubstr(kLogPath));
  EXPECT_THAT(error->text(), HasSubstr("reads up to feature version"));
  EXPECT_TRUE(contents() == before);
}

TEST_F(HigherLevel, kinds_and_flags_are_known_as_such) {
  open_and_commit();
  FrameHeader header = source_.data({100})->header();
  const auto defect = [&] {
    header.self = header.compute_self();
    return check_header(header, header.namespace_id);
  };
  EXPECT_EQ(defect(), std::nullopt);
  header.kind = static_cast<std::uint8_t>(FrameKind::kFeatureVersion) + 1;
  EXPECT_EQ(defect(), HeaderDefect::kNewerLayout);
  header.kind = static_cast<std::uint8_t>(FrameKind::kData);
  header.flags = 4;
  EXPECT_EQ(defect(), HeaderDefect::kNewerLayout);
}

}  // namespace
}  // namespace varve
