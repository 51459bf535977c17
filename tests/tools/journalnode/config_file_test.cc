#include "library/config/config_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "base/result.h"
#include "library/config/config_rules.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

Result<AllOptions> configured(const std::string& text) {
  ASSIGN_OR_RETURN(const auto settings, parse_config(text, "node.toml"));
  AllOptions config = defaults_of_a_file();
  for (const Setting& setting : settings) TRY(assign(config, setting));
  return config;
}

std::string refused(const std::string& text) {
  const auto config = configured(text);
  return config ? "taken" : config.error().text();
}

// Two lines of a configuration file; line 2 sets the option to this value.
std::string lines(const OptionRow& option, const std::string& value) {
  const std::string& key = option.key;
  const std::size_t dot = key.find('.');
  if (dot == key.npos) return fmt::format("# a comment\n{} = {}\n", key, value);
  return fmt::format("[{}]\n{} = {}\n", key.substr(0, dot), key.substr(dot + 1), value);
}

std::vector<OptionRow> options_of_a_file() {
  std::vector<OptionRow> options(option_table().begin(), option_table().end());
  std::erase_if(options, [](const OptionRow& option) { return option.key.empty(); });
  return options;
}

std::vector<std::string> wrong_values(const OptionRow& option) {
  const OptionRange& range = option.range;
  if (option.kind == OptionRow::Kind::kNumber)
    return {range.max == OptionRange::kNoLimit ? "-3" : fmt::format("{}", range.max + 1), "-1",
            "-9223372036854775808", range.min > 0 ? fmt::format("{}", range.min - 1) : "-2"};
  if (option.kind == OptionRow::Kind::kFlag) return {"0", "\"true\"", "\"yes\""};
  if (option.kind == OptionRow::Kind::kList)
    return {R"([""])",         R"(["*.example.com"])", R"([".example.com"])",
            R"(["a", "b c"])", R"(["a", 1])",          R"([["a"]])",
            R"("a")"};
  if (range.unit == "text") return {R"("a\u0000b")", "'" + std::string(4096, 'a') + "'"};
  if (range.unit == "path" || range.unit == "address") return {R"("")", R"("a\u0000b")"};
  if (range.unit == "host:port") return {R"("host")", R"("host:99999")", R"("1.2.3:80")"};
  return {R"("")", R"("two words")", R"("line\nbreak")"};
}

TEST(ConfigFile, refuses_each_key_of_a_wrong_type_with_its_line) {
  for (const OptionRow& option : options_of_a_file()) {
    for (const std::string value :
         {"1.5", "nan", "2024-02-29", "{ a = 1 }", "[1]", "[[1]]", "12:00:00"}) {
      EXPECT_THAT(refused(lines(option, value)),
                  StartsWith(fmt::format("node.toml:2: {}: expected {}, found ", option.key,
                                         option.expected())));
    }
    if (option.kind != OptionRow::Kind::kText) {
      EXPECT_THAT(refused(lines(option, "\"7\"")), HasSubstr("found '7'"));
    }
    if (option.kind == OptionRow::Kind::kNumber) {
      EXPECT_THAT(refused(lines(option, "\"7\"")), HasSubstr("'7'; write it without quotes"));
    }
    if (option.kind == OptionRow::Kind::kFlag) {
      EXPECT_THAT(refused(lines(option, "\"true\"")), HasSubstr("; write it without quotes"));
    }
    if (option.kind != OptionRow::Kind::kNumber) {
      EXPECT_THAT(refused(lines(option, "7")), HasSubstr("found the number 7"));
    }
    if (option.kind != OptionRow::Kind::kFlag) {
      EXPECT_THAT(refused(lines(option, "true")), HasSubstr("found true"));
    }
  }
}

TEST(ConfigFile, refuses_each_key_with_a_wrong_value_and_says_what_was_expected) {
  for (const OptionRow& option : options_of_a_file()) {
    for (const std::string& value : wrong_values(option)) {
      const std::string text = refused(lines(option, value));
      EXPECT_THAT(text, StartsWith(fmt::format("node.toml:2: {}: expected {}, found ", option.key,
                                               option.expected())))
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
  EXPECT_EQ(config->node.segment_bytes_max, 32u << 20);
  EXPECT_EQ(config->node.mark_delay.count(), 1500);
  EXPECT_EQ(config->node.scrub_bytes_per_second, 1u << 30);
  EXPECT_EQ(config->node.scrub_interval.count(), 168);
  EXPECT_THAT(refused("[log]\nsegment_bytes = \"1KiB\""), HasSubstr("which is 1024 bytes"));
  EXPECT_THAT(refused("[log]\nsegment_bytes = \"1s\""), HasSubstr("a unit of size"));
  EXPECT_THAT(refused("[log]\nprepared_segments = \"1B\""), HasSubstr("found '1B'"));
  EXPECT_THAT(refused("[scrub]\ninterval_h = \"90m\""), HasSubstr("whole number of hours"));
}

TEST(ConfigFile, takes_each_count_at_its_bounds) {
  for (const OptionRow& option : options_of_a_file()) {
    if (option.kind != OptionRow::Kind::kNumber) continue;
    const std::int64_t year_ms = 31'536'000'000;  // the table shortens a time of centuries
    const bool is_endless = option.tick.count() != 0 && option.range.max == OptionRange::kNoLimit;
    for (const std::int64_t value : {option.range.min, is_endless ? year_ms : option.range.max}) {
      const AllOptions config = configured(lines(option, fmt::format("{}", value))).value();
      for (const OptionField& field : option.fields)
        EXPECT_EQ(std::get<std::int64_t>(field.get(config)), value) << field.path;
    }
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
  EXPECT_EQ(config->node.directory, "/var/lib/varve");
  EXPECT_EQ(config->node.http, "");
  EXPECT_EQ(config->node.listen, "127.0.0.1:8485");
  EXPECT_FALSE(config->node.direct_io);
  EXPECT_EQ(config->node.mark_delay.count(), 1500);
  EXPECT_THAT(config->node.writers, ::testing::ElementsAre("rm1.example.com", "rm2.example.com"));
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
  EXPECT_EQ(refused("[log]\nimages_kept = 5"),
            "node.toml:2: unknown key 'log.images_kept'; the nearest known is replica.images_kept");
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
  std::ofstream(directory.path("huge")) << std::string(kConfigBytesMax + 1, '#');
  EXPECT_THAT(read_config_file(directory.path("huge")).error().text(),
              HasSubstr("at most 16777216 bytes"));
}

std::string configuration_document() {
  const std::ifstream file(source_path("docs/reference/configuration.md"));
  std::ostringstream document;
  document << file.rdbuf();
  return std::move(document).str();
}

TEST(ConfigurationDocument, has_an_example_that_is_a_good_configuration) {
  const std::string document = configuration_document();
  const std::size_t begin = document.find("```toml\n") + 8;
  const auto settings =
      parse_config(document.substr(begin, document.find("```\n", begin) - begin), "example")
          .value();
  AllOptions config = defaults_of_a_file();
  for (const Setting& setting : settings) EXPECT_TRUE(assign(config, setting)) << setting.where;
  EXPECT_TRUE(check_config(config, settings));
  EXPECT_TRUE(config.uses_tls());
}

}  // namespace
}  // namespace varve
