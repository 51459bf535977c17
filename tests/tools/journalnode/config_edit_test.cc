#include "library/config/config_edit.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace varve {
namespace {

std::string with_writers(const std::string& text, const std::vector<std::string>& names) {
  const Result<std::string> edited = with_names(text, "tls.writers", names);
  return edited ? *edited : edited.error().text();
}

TEST(ConfigEdit, adds_and_removes_a_name_at_each_place_of_a_list) {
  const std::string text = "tls.writers = [\"a\", \"b\", \"c\"] # mine";
  EXPECT_EQ(with_writers(text, {"c", "b", "a"}), text);
  EXPECT_EQ(with_writers(text, {"b", "c"}), "tls.writers = [\"b\", \"c\"] # mine");
  EXPECT_EQ(with_writers(text, {"a", "c"}), "tls.writers = [\"a\", \"c\"] # mine");
  EXPECT_EQ(with_writers(text, {"a", "d"}), "tls.writers = [\"a\", \"d\"] # mine");
  EXPECT_EQ(with_writers(text, {"d", "e"}), "tls.writers = [\"d\", \"e\"] # mine");
  EXPECT_EQ(with_writers(text, {}), "tls.writers = [] # mine");
}

TEST(ConfigEdit, keeps_comments_and_the_ends_of_lines) {
  EXPECT_EQ(
      with_writers("[tls]\r\nwriters = [ # ] 'x'\r\n 'a', # old\r\n 'b',\r\n]\r\n", {"b", "c"}),
      "[tls]\r\nwriters = [ # ] 'x'\r\n # old\r\n 'b', \"c\",\r\n]\r\n");
}

TEST(ConfigEdit, finds_a_list_behind_a_byte_order_mark_and_wide_characters) {
  EXPECT_EQ(with_writers("\xEF\xBB\xBFtls = {key = 'äö', writers = []}", {"a"}),
            "\xEF\xBB\xBFtls = {key = 'äö', writers = [\"a\"]}");
}

TEST(ConfigEdit, adds_a_key_and_a_section_that_are_missing) {
  EXPECT_EQ(with_writers("[tls] # x\n[log]", {"a"}), "[tls] # x\nwriters = [\"a\"]\n[log]\n");
  EXPECT_EQ(with_writers("dir = 'x'", {"a"}), "dir = 'x'\n\n[tls]\nwriters = [\"a\"]\n");
}

TEST(ConfigEdit, refuses_what_it_cannot_change) {
  for (const char* text : {"tls = {key = 'x'}", "tls.writers = 1", "[tls.deep]", "tls = 1"})
    EXPECT_THAT(with_writers(text, {"a"}), ::testing::HasSubstr("change it by hand")) << text;
}

TEST(ConfigEdit, replaces_a_text_only_where_there_is_one) {
  EXPECT_EQ(with_text("journal = '''a''' # b", "journal", "\"").value(), "journal = \"\\\"\" # b");
  EXPECT_EQ(with_text("dir = 'a'", "journal", "x").value(), "dir = 'a'");
}

}  // namespace
}  // namespace varve
