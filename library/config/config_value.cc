#include "library/config/config_value.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "base/host_port.h"
#include "base/result.h"
#include "base/text/printable.h"
#include "base/text/units.h"

namespace varve {

namespace {

struct Shown {
  std::string operator()(std::int64_t value) const { return fmt::format("the number {}", value); }
  std::string operator()(bool value) const { return value ? "true" : "false"; }
  std::string operator()(const std::string& value) const { return quoted(value); }
  std::string operator()(const std::vector<std::string>& value) const {
    std::vector<std::string> words;
    std::transform(value.begin(), value.end(), std::back_inserter(words), quoted);
    return fmt::format("[{}]", fmt::join(words, ", "));
  }
  std::string operator()(const UnusableValue& value) const { return value.description; }
};

// Converts a text such as "64MiB" or "2s" to the option's unit. nullopt: the value has no unit, or
// the option is neither a size nor a time.
std::optional<Result<std::uint64_t>> count_with_unit(const Setting& setting) {
  const auto* text = std::get_if<std::string>(&setting.value);
  if (text == nullptr || !ends_with_unit(*text)) return std::nullopt;
  if (setting.option->range.unit.starts_with("bytes")) return parse_size(*text);
  if (setting.option->tick.count() != 0) return parse_duration_in(*text, setting.option->tick);
  return std::nullopt;
}

// The value is a text that would have the type of its key without the quotes.
bool is_needlessly_quoted(const Setting& setting) {
  const auto* text = std::get_if<std::string>(&setting.value);
  if (text == nullptr) return false;
  if (setting.option->kind == OptionRow::Kind::kFlag) return *text == "true" || *text == "false";
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), number);
  return setting.option->kind == OptionRow::Kind::kNumber && error == std::errc() &&
         end == text->data() + text->size();
}

}  // namespace

Result<void> assign(AllOptions& config, const Setting& setting) {
  const OptionRow& option = *setting.option;
  ConfigValue value = setting.value;
  std::string why;
  if (const auto count = count_with_unit(setting); count && *count) {
    value = static_cast<std::int64_t>(**count);
    why = fmt::format(", which is {} {}", **count, option.range.unit);
  } else if (count) {
    why = "; " + printable(count->error().text());
  } else if (is_needlessly_quoted(setting)) {
    why = "; write it without quotes";
  }
  if (!option.takes(value))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{}: expected {}, found {}{}", setting.where, option.expected(),
                            std::visit(Shown(), setting.value), why));
  option.set(config, value);
  return ok();
}

Result<AllOptions> config_of(const std::vector<Setting>& settings) {
  AllOptions config = defaults_of_a_file();
  for (const Setting& setting : settings) TRY(assign(config, setting));
  if (setting_of(settings, "replica.writers") == nullptr)
    config.replica.writers = config.node.writers;
  if (setting_of(settings, "replica.readers") == nullptr)
    config.replica.readers = config.node.writers;
  // A browser may ask for the pages under each host name that the file has in an address.
  for (const std::string& address :
       {config.node.http, config.node.listen, config.service.http, config.replica.listen})
    if (const auto parsed = parse_host_port(address))
      config.node.http_hosts.push_back(parsed->host);
  config.service.http_hosts = config.node.http_hosts;
  return config;
}

const Setting* setting_of(const std::vector<Setting>& settings, std::string_view key) {
  for (auto setting = settings.rbegin(); setting != settings.rend(); ++setting)
    if (setting->option->key == key) return &*setting;
  return nullptr;
}

}  // namespace varve
