#include "base/confidential.h"

#include <gtest/gtest.h>

#include <string>

#include "base/text/json_writer.h"

namespace varve {
namespace {

constexpr const char* kWithheld = "txid 7: [withheld; see the log of the host]";

TEST(Confidential, no_text_ends_its_own_part_early) {
  for (const std::string secret : {"key", "] key", "\"key", "\\\"key", "key\\", "\nkey"}) {
    const std::string text = "txid 7: " + confidential(secret + confidential(secret));
    EXPECT_EQ(withheld(text), kWithheld);
    JsonWriter json;
    json.begin_object();
    json.field("problem", text);
    json.field("next", "public");
    json.end_object();
    EXPECT_EQ(withheld_in_json(json.whole()),
              R"({"problem":")" + std::string(kWithheld) + R"(","next":"public"})");
  }
}

TEST(Confidential, each_line_keeps_its_public_part) {
  const std::string line = "txid 7: " + confidential("key");
  EXPECT_EQ(withheld_in_lines(line + "\nplain\n" + line),
            kWithheld + std::string("\nplain\n") + kWithheld);
}

TEST(Confidential, a_reader_of_the_log_gets_the_plain_text) {
  const Error error = confidential(Error(ErrorCode::kRefused, "key")).within("txid 7");
  EXPECT_EQ(withheld(error.text()), kWithheld);
  EXPECT_EQ(revealed(error).text(), "txid 7: key");
  EXPECT_EQ(confidential(Error(ErrorCode::kNoSpace, "full")).text(), "full");
  EXPECT_EQ(withheld(error_of_program(Error(ErrorCode::kIo, "key")).within("txid 7").text()),
            kWithheld);
}

}  // namespace
}  // namespace varve
