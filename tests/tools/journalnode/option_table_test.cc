// The table of options is consistent, and docs/reference/configuration.md shows it.
#include "library/config/option_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/test_paths.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

TEST(OptionTable, has_each_field_and_each_key_once) {
  std::set<std::string_view> paths;
  std::set<std::string> keys;
  for (const OptionRow& option : option_table()) {
    EXPECT_TRUE(option.key.empty() || keys.insert(option.key).second) << option.key;
    for (const OptionField& field : option.fields)
      EXPECT_TRUE(paths.insert(field.path).second) << field.path;
  }
}

TEST(OptionTable, has_defaults_that_are_in_range) {
  EXPECT_TRUE(check_ranges({}));
  EXPECT_TRUE(check_ranges(defaults_of_a_file()));
}

TEST(OptionTable, refuses_each_field_of_a_program_just_outside_its_range) {
  for (const OptionRow& option : option_table()) {
    if (option.kind != OptionRow::Kind::kNumber) continue;
    std::vector<std::int64_t> wrong{option.range.min - 1};
    if (option.range.max != OptionRange::kNoLimit) wrong.push_back(option.range.max + 1);
    for (const OptionField& field : option.fields) {
      for (const std::int64_t number : wrong) {
        AllOptions all;
        if (!field.set(all, number)) continue;  // the field's type cannot hold it
        const Result<void> checked = check_ranges(all);
        ASSERT_FALSE(checked) << field.path << " " << number;
        EXPECT_THAT(checked.error().text(),
                    HasSubstr(fmt::format("{} is {};", field.path.substr(field.path.find('.') + 1),
                                          number)));
      }
    }
  }
}

TEST(OptionTable, shortens_a_time_that_the_clock_cannot_count) {
  AllOptions all;
  find_option("replica.checkpoint_interval_ms")->set(all, OptionRange::kNoLimit);
  EXPECT_EQ(std::chrono::nanoseconds(all.engine.checkpoint_interval), std::chrono::days(73'000));
}

// A spelling follows from the name of a field, so a renamed field would change it unnoticed.
TEST(OptionTable, keeps_the_released_keys) {
  std::istringstream keys(
      "dir listen http http_names name log.segment_bytes log.prepared_segments "
      "log.disk_reserve_bytes log.mark_delay_ms log.direct_io limits.connections_max "
      "limits.pending_bytes_max scrub.bytes_per_second scrub.interval_h tls.certificate tls.key "
      "tls.authorities tls.writers tls.readers tls.admins tls.handshake_ms tls.allow_insecure "
      "journal replica.node replica.name replica.images replica.listen replica.address "
      "replica.http replica.writers replica.readers replica.replicas replica.priority "
      "replica.connections_max replica.start_patience_ms replica.format_if_empty replica.backup "
      "replica.arbiter replica.query_threads replica.queries_max replica.answer_bytes_max "
      "replica.query_time_ms");
  for (std::string key; keys >> key;) EXPECT_NE(find_option(key), nullptr) << key;

  std::set<std::string> of_yarn;
  for (const OptionRow& option : option_table()) of_yarn.insert(option.yarn_key);
  std::istringstream yarn_keys(
      "journal image-directory name tls.certificate tls.key tls.authorities segment-bytes "
      "disk-reserve-bytes checkpoint-transactions checkpoint-interval-ms extra-transactions-kept "
      "priority node.listen node.directory node.http node.allow-insecure node.clients arbiter "
      "lease-ms backup backup-interval-ms create-if-missing");
  for (std::string key; yarn_keys >> key;) EXPECT_TRUE(of_yarn.contains(key)) << key;
}

// --- The reference page ---

// Writes a number in the largest unit that divides it: "64MiB", "1h".
std::string number_on_page(const OptionRow& option, std::int64_t number) {
  std::vector<std::pair<std::int64_t, const char*>> units;
  if (option.range.unit.starts_with("bytes"))
    units = {{1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}};
  if (option.tick.count() != 0) {
    units = {{86'400'000, "d"}, {3'600'000, "h"}, {60'000, "min"}, {1000, "s"}, {1, "ms"}};
    number *= option.tick.count();
  }
  for (const auto& [size, name] : units)
    if (number != 0 && number % size == 0) return fmt::format("{}{}", number / size, name);
  return std::to_string(number);
}

std::string value_on_page(const OptionRow& option, const AllOptions& all) {
  const ConfigValue value = option.fields.front().get(all);
  if (const auto* number = std::get_if<std::int64_t>(&value))
    return number_on_page(option, *number);
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
  const auto* text = std::get_if<std::string>(&value);
  return text == nullptr ? "" : *text;
}

std::string range_on_page(const OptionRow& option) {
  const OptionRange& range = option.range;
  if (option.kind == OptionRow::Kind::kFlag) return "";
  if (option.kind != OptionRow::Kind::kNumber) return std::string(range.unit);
  const std::string min = (range.or_zero ? "0, " : "") + number_on_page(option, range.min);
  const bool has_max = range.max != OptionRange::kNoLimit && range.max != UINT32_MAX;
  if (has_max) return min + ".." + number_on_page(option, range.max);
  return range.min == 0 ? "" : min + "..";
}

std::string line_on_page(const OptionRow& option) {
  std::vector<std::string> names;
  for (const OptionField& field : option.fields)
    if (field.path.find('.') != field.path.npos) names.push_back(fmt::format("`{}`", field.path));
  std::string value = value_on_page(option, defaults_of_a_file());
  if (const std::string of_program = value_on_page(option, {}); of_program != value)
    value += "; program: " + (of_program.empty() ? "none" : of_program);
  std::string line;
  for (const std::string& cell :
       {option.key.empty() ? "" : "`" + option.key + "`", fmt::format("{}", fmt::join(names, ", ")),
        value, range_on_page(option), std::string(option.meaning)})
    line += cell.empty() ? "| " : "| " + cell + " ";
  return line + "|\n";
}

// With VARVE_WRITE_PAGE=1 in the environment, this test writes the table into the page.
TEST(ConfigurationDocument, has_the_table_of_the_options) {
  const std::string head = "| key | option | default | range | meaning |\n|---|---|---|---|---|\n";
  std::string table = head;
  for (const OptionRow& option : option_table()) table += line_on_page(option);

  const std::string path = source_path("docs/reference/configuration.md");
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  std::string page = text.str();
  const std::size_t begin = page.find(head);
  ASSERT_NE(begin, page.npos);
  const std::size_t length = page.find("\n\n", begin) + 1 - begin;
  if (std::getenv("VARVE_WRITE_PAGE") != nullptr)
    std::ofstream(path) << page.replace(begin, length, table);
  else
    EXPECT_EQ(page.substr(begin, length), table) << "run this test with VARVE_WRITE_PAGE=1";
}

}  // namespace
}  // namespace varve
