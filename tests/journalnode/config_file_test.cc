#include "config/config_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "base/result.h"
#include "config/config_rules.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

Result<NodeConfig> configured(const std::string& text) {
  ASSIGN_OR_RETURN(const auto settings, parse_config(text, "node.toml"));
  NodeConfig config;
  for (const Setting& setting : settings) TRY(assign(config, setting));
  return config;
}

std::string refused(const std::string& text) {
  const auto config = configured(text);
  return config ? "taken" : config.error().text();
}

// Two lines of a configuration file; line 2 sets `key` to this value.
std::string lines(const ConfigKey& key, const std::string& value) {
  const std::size_t dot = key.name.find('.');
  if (dot == key.name.npos) return fmt::format("# a comment\n{} = {}\n", key.name, value);
  return fmt::format("[{}]\n{} = {}\n", key.name.substr(0, dot), key.name.substr(dot + 1), value);
}

bool takes_text(const ConfigKey& key) {
  return std::holds_alternative<std::string NodeConfig::*>(key.field);
}
bool takes_count(const ConfigKey& key) {
  return std::holds_alternative<std::uint64_t NodeConfig::*>(key.field);
}
bool takes_flag(const ConfigKey& key) {
  return std::holds_alternative<bool NodeConfig::*>(key.field);
}

std::vector<std::string> wrong_values(const ConfigKey& key) {
  if (takes_count(key))
    return {fmt::format("{}", key.max + 1), "-1", "-9223372036854775808",
            key.min > 0 ? fmt::format("{}", key.min - 1) : "-2"};
  if (takes_flag(key)) return {"0", "\"true\"", "\"yes\""};
  if (!takes_text(key))
    return {R"([""])",         R"(["*.example.com"])", R"([".example.com"])",
            R"(["a", "b c"])", R"(["a", 1])",          R"([["a"]])",
            R"("a")"};
  if (key.unit == "path" || key.unit == "address") return {R"("")", R"("a\u0000b")"};
  if (key.unit == "host:port") return {R"("host")", R"("host:99999")", R"("1.2.3:80")"};
  return {R"("")", R"("two words")", R"("line\nbreak")"};
}

TEST(ConfigFile, refuses_each_key_of_a_wrong_type_with_its_line) {
  for (const ConfigKey& key : config_keys()) {
    for (const std::string value :
         {"1.5", "nan", "2024-02-29", "{ a = 1 }", "[1]", "[[1]]", "12:00:00"}) {
      EXPECT_THAT(refused(lines(key, value)),
                  AllOf(StartsWith(fmt::format("node.toml:2: {}: expected {}, found ", key.name,
                                               expected_of(key)))));
    }
    if (!takes_text(key)) {
      EXPECT_THAT(refused(lines(key, "\"7\"")), HasSubstr("found '7'"));
    }
    if (!takes_count(key)) {
      EXPECT_THAT(refused(lines(key, "7")), HasSubstr("found the number 7"));
    }
    if (!takes_flag(key)) {
      EXPECT_THAT(refused(lines(key, "true")), HasSubstr("found true"));
    }
  }
}

TEST(ConfigFile, refuses_each_key_with_a_wrong_value_and_says_what_was_expected) {
  for (const ConfigKey& key : config_keys()) {
    for (const std::string& value : wrong_values(key)) {
      const std::string text = refused(lines(key, value));
      EXPECT_THAT(text, StartsWith(fmt::format("node.toml:2: {}: expected {}, found ", key.name,
                                               expected_of(key))))
          << value;
      EXPECT_EQ(text.find('\n'), text.npos);
    }
  }
}

TEST(ConfigFile, takes_sizes_and_times_with_units) {
  const auto config = configured(
      "[log]\nsegment_bytes = \"32MiB\"\nmark_delay_ms = \"1.5s\"\n"
      "[scrub]\nbytes_per_second = \"1 GiB\"\ninterval_h = \"7d\"\n");
  ASSERT_TRUE(config) << config.error().text();
  EXPECT_EQ(config->segment_bytes, 32u << 20);
  EXPECT_EQ(config->mark_delay_ms, 1500u);
  EXPECT_EQ(config->scrub_bytes_per_second, 1u << 30);
  EXPECT_EQ(config->scrub_interval_h, 168u);
  EXPECT_THAT(refused("[log]\nsegment_bytes = \"1KiB\""), HasSubstr("which is 1024 bytes"));
  EXPECT_THAT(refused("[log]\nsegment_bytes = \"1s\""), HasSubstr("a unit of size"));
  EXPECT_THAT(refused("[log]\nprepared_segments = \"1B\""), HasSubstr("found '1B'"));
  EXPECT_THAT(refused("[scrub]\ninterval_h = \"90m\""), HasSubstr("whole number of hours"));
}

TEST(ConfigFile, takes_each_count_at_its_bounds) {
  for (const ConfigKey& key : config_keys()) {
    if (!takes_count(key)) continue;
    const auto field = std::get<std::uint64_t NodeConfig::*>(key.field);
    for (const std::uint64_t value : {key.min, key.max})
      EXPECT_EQ(configured(lines(key, fmt::format("{}", value))).value().*field, value);
    EXPECT_LE(key.min, NodeConfig().*field) << key.name;
    EXPECT_GE(key.max, NodeConfig().*field) << key.name;
  }
}

TEST(ConfigFile, reads_a_whole_configuration) {
  const auto config = configured(R"(
    dir = "/var/lib/varve"
    http = ""
    name = "j1"
    [log]
    direct_io = false
    mark_delay_ms = 1_500
    [tls]
    writers = ["rm1.example.com", "rm2.example.com"]
  )");
  ASSERT_TRUE(config) << config.error().text();
  EXPECT_EQ(config->directory, "/var/lib/varve");
  EXPECT_EQ(config->http, "");
  EXPECT_EQ(config->listen, "127.0.0.1:8485");
  EXPECT_FALSE(config->direct_io);
  EXPECT_EQ(config->mark_delay_ms, 1500u);
  EXPECT_THAT(config->tls_writers, ::testing::ElementsAre("rm1.example.com", "rm2.example.com"));
}

TEST(ConfigFile, names_the_line_and_the_nearest_key_of_an_unknown_one) {
  EXPECT_EQ(refused("dir = 'x'\n[log]\nsegmnt_bytes = 5\n"),
            "node.toml:3: unknown key 'log.segmnt_bytes'; the nearest known is log.segment_bytes");
  EXPECT_EQ(refused("lisen = 'x'"),
            "node.toml:1: unknown key 'lisen'; the nearest known is listen");
  EXPECT_EQ(refused("\n[lgo]\nsegment_bytes = 5\n"),
            "node.toml:2: unknown section 'lgo'; the nearest known is the section [log]");
  EXPECT_EQ(refused("[log.deep]\nx = 5\n"),
            "node.toml:1: unknown section 'log.deep'; the nearest known is the section [log]");
  EXPECT_EQ(refused("log = 5"),
            "node.toml:1: expected a section [log], found a value of that name");
}

TEST(ConfigFile, reports_the_first_line_that_is_wrong) {
  EXPECT_THAT(refused("name = 1\n[log]\ndirect_io = 2\n"), StartsWith("node.toml:1: name"));
  EXPECT_THAT(refused("[scrub]\ninterval_h = 0\n[log]\ndirect_io = 2\n"),
              StartsWith("node.toml:2: scrub.interval_h"));
}

TEST(ConfigFile, says_where_a_file_is_no_toml) {
  for (const std::string text : {"dir = \n", "dir 'x'", "[log", "dir = 'a'\ndir = 'b'",
                                 "dir = \"\xff\"", "=", "a = 99999999999999999999"}) {
    EXPECT_THAT(refused(text), AllOf(StartsWith("node.toml:"), HasSubstr("not TOML at column ")))
        << text;
  }
}

TEST(ConfigFile, is_never_broken_by_a_cut) {
  const std::string whole =
      "dir = \"x\"\n[tls]\nwriters = [\"a\", \"b\"]\n[log]\nmark_delay_ms = 1000\ndirect_io = "
      "true\n";
  for (std::size_t length = 0; length <= whole.size(); ++length) {
    const std::string text = refused(whole.substr(0, length));
    EXPECT_TRUE(text == "taken" || text.starts_with("node.toml:")) << text;
  }
}

TEST(ConfigFile, refuses_a_key_of_very_many_levels_wherever_it_stands) {
  std::string key = "a";
  for (int i = 0; i < 200'000; ++i) key += i % 2 == 0 ? ".a" : ".'a'";
  for (const char* before : {"", "# it's \"\n", "name = 'a\\'\n", "name = \"\\\"\"\n",
                             "name = \"\"\"a\"\"\"\"\n", "name = '''#'''''\n", "name = ''\n"})
    for (const std::string& line :
         {key + " = 1", "[" + key + "]", "[[" + key + "]]", "x = [{" + key + " = 1}]"})
      EXPECT_THAT(refused(before + line), HasSubstr("at most 256 dots")) << before;
  EXPECT_THAT(refused("x = " + std::string(500'000, '[')), HasSubstr("not TOML"));
}

TEST(ConfigFile, counts_no_dots_in_texts_and_comments) {
  const std::string dots(1000, '.');
  EXPECT_EQ(refused(fmt::format("# {0}\ndir = '{0}'\ntls.key = \"\"\"\n{0}\"\"\"", dots)), "taken");
}

TEST(ConfigFile, that_cannot_be_read_is_named) {
  TempDirectory directory;
  EXPECT_THAT(read_config_file(directory.path("absent")).error().text(),
              HasSubstr("absent: No such file"));
  EXPECT_THAT(read_config_file(directory.path()).error().text(),
              HasSubstr("reading the configuration"));
  std::ofstream(directory.path("huge")) << std::string(2u << 20, '#');
  EXPECT_THAT(read_config_file(directory.path("huge")).error().text(),
              HasSubstr("at most 1048576 bytes"));
}

std::string configuration_document() {
  const std::ifstream file(source_path("docs/reference/configuration.md"));
  std::ostringstream document;
  document << file.rdbuf();
  return std::move(document).str();
}

TEST(ConfigurationDocument, has_the_table_of_the_keys) {
  EXPECT_THAT(configuration_document(), HasSubstr(config_table()))
      << "docs/reference/configuration.md lacks this table:\n"
      << config_table();
}

TEST(ConfigurationDocument, has_an_example_that_is_a_good_configuration) {
  const std::string document = configuration_document();
  const std::size_t begin = document.find("```toml\n") + 8;
  const auto settings =
      parse_config(document.substr(begin, document.find("```\n", begin) - begin), "example")
          .value();
  NodeConfig config;
  for (const Setting& setting : settings) EXPECT_TRUE(assign(config, setting)) << setting.where;
  EXPECT_TRUE(check_config(config, settings));
  EXPECT_TRUE(config.uses_tls());
}

}  // namespace
}  // namespace varve
