#include "base/path.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/support/temp_directory.h"

namespace varve {
namespace {

TEST(Paths, an_absolute_path_does_not_go_below_a_folder) {
  EXPECT_EQ(resolved("etc", "/keys/a.pem"), "/keys/a.pem");
  EXPECT_EQ(resolved("etc", "//keys"), "//keys");
  EXPECT_EQ(resolved("etc", "a.pem"), "etc/a.pem");
  EXPECT_EQ(resolved("", "a.pem"), "a.pem");
}

TEST(Paths, the_normal_form_is_that_of_the_standard_library_without_a_last_slash) {
  const std::vector<std::string> parts{"", "/", "./", "../", "a/", ".b/", ".", "..", "c"};
  for (const std::string& first : parts)
    for (const std::string& second : parts)
      for (const std::string& third : parts)
        for (const std::string& fourth : parts) {
          const std::string text = fmt::format("{}{}{}{}", first, second, third, fourth);
          std::string expected = std::filesystem::path(text).lexically_normal();
          while (expected.size() > 1 && expected.ends_with('/')) expected.pop_back();
          ASSERT_EQ(normal_path(text).string(), expected) << text;
        }
}

TEST(Paths, an_absolute_path_needs_no_working_directory) {
  const TempDirectory temp;
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::create_directory(temp.path("gone"));
  std::filesystem::current_path(temp.path("gone"));
  std::filesystem::remove(temp.path("gone"));
  EXPECT_EQ(absolute_path("/var/lib").value_or(""), "/var/lib");
  EXPECT_FALSE(absolute_path("lib"));
  std::filesystem::current_path(before);
}

TEST(Paths, a_path_that_cannot_be_examined_neither_exists_nor_is_missing) {
  const TempDirectory temp;
  EXPECT_TRUE(path_is_missing(temp.path("loop")));
  std::filesystem::create_symlink("loop", temp.path("loop"));
  EXPECT_FALSE(path_is_missing(temp.path("loop")));
  EXPECT_FALSE(path_exists(temp.path("loop")));
  EXPECT_TRUE(path_exists(temp.path(".")));
}

}  // namespace
}  // namespace varve
