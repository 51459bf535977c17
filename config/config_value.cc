#include "config/config_value.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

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

// Assigns a value to the field of a key. Returns false when the types do not fit.
class Assign {
 public:
  Assign(NodeConfig& config, const ConfigKey& key, const ConfigValue& value)
      : config_(config), key_(key), value_(value) {}

  bool operator()(std::string NodeConfig::*field) const {
    const auto* text = std::get_if<std::string>(&value_);
    if (text == nullptr || !key_.rule.holds(*text)) return false;
    config_.*field = *text;
    return true;
  }
  bool operator()(std::uint64_t NodeConfig::*field) const {
    const auto* number = std::get_if<std::int64_t>(&value_);
    if (number == nullptr || *number < 0) return false;
    const auto count = static_cast<std::uint64_t>(*number);
    if (count < key_.min || count > key_.max) return false;
    config_.*field = count;
    return true;
  }
  bool operator()(bool NodeConfig::*field) const {
    const auto* flag = std::get_if<bool>(&value_);
    if (flag == nullptr) return false;
    config_.*field = *flag;
    return true;
  }
  bool operator()(std::vector<std::string> NodeConfig::*field) const {
    const auto* list = std::get_if<std::vector<std::string>>(&value_);
    if (list == nullptr || !std::all_of(list->begin(), list->end(), key_.rule.holds)) return false;
    config_.*field = *list;
    return true;
  }

 private:
  NodeConfig& config_;
  const ConfigKey& key_;
  const ConfigValue& value_;
};

// A size or a duration in the unit of its key. nullopt: the value or the key has no such unit.
std::optional<Result<std::uint64_t>> count_with_unit(const Setting& setting) {
  const auto* text = std::get_if<std::string>(&setting.value);
  if (text == nullptr || !ends_with_unit(*text)) return std::nullopt;
  const std::string_view unit = setting.key->unit;
  if (unit.starts_with("bytes")) return parse_size(*text);
  if (unit == "ms") return parse_duration_in(*text, std::chrono::milliseconds(1));
  if (unit == "hours") return parse_duration_in(*text, std::chrono::hours(1));
  return std::nullopt;
}

}  // namespace

Result<void> assign(NodeConfig& config, const Setting& setting) {
  std::string why;
  if (const auto count = count_with_unit(setting); count && *count) {
    const ConfigValue number = static_cast<std::int64_t>(**count);
    if (std::visit(Assign(config, *setting.key, number), setting.key->field)) return ok();
    why = fmt::format(", which is {} {}", **count, setting.key->unit);
  } else if (count) {
    why = "; " + printable(count->error().text());
  }
  if (std::visit(Assign(config, *setting.key, setting.value), setting.key->field)) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: expected {}, found {}{}", setting.where, expected_of(*setting.key),
                          std::visit(Shown(), setting.value), why));
}

Result<NodeConfig> config_of(const std::vector<Setting>& settings) {
  NodeConfig config;
  for (const Setting& setting : settings) TRY(assign(config, setting));
  if (setting_of(settings, "replica.writers") == nullptr)
    config.replica_writers = config.tls_writers;
  if (setting_of(settings, "replica.readers") == nullptr)
    config.replica_readers = config.tls_writers;
  return config;
}

const Setting* setting_of(const std::vector<Setting>& settings, std::string_view key) {
  for (auto setting = settings.rbegin(); setting != settings.rend(); ++setting)
    if (setting->key->name == key) return &*setting;
  return nullptr;
}

}  // namespace varve
