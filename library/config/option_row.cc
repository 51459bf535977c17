#include "library/config/option_row.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <concepts>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

using Elector = ReplicaOptions::Elector;

// The clock counts nanoseconds in 64 bits, which overflow after 292 years. So a longer time is
// shortened to this one, which also means "never".
constexpr std::chrono::days kLongestTime{200 * 365};

struct GetField {
  template <typename Same>
  ConfigValue operator()(Same* field) const {
    return *field;
  }
  ConfigValue operator()(std::uint32_t* field) const { return std::int64_t{*field}; }
  ConfigValue operator()(std::uint64_t* field) const {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(*field, OptionRange::kNoLimit));
  }
  ConfigValue operator()(TxId* field) const { return (*this)(&field->value); }
  template <typename Count, typename Unit>
  ConfigValue operator()(std::chrono::duration<Count, Unit>* field) const {
    return std::int64_t{field->count()};
  }
  template <typename Value>
  ConfigValue operator()(std::optional<Value>* field) const {
    return *field ? (*this)(&**field) : UnusableValue{"not set"};
  }
  ConfigValue operator()(Elector* field) const {
    return std::string(*field == Elector::kLeases ? "leases" : "caller");
  }
};

struct SetField {
  const ConfigValue& value;

  template <typename Same>
  bool operator()(Same* field) const {
    const Same* same = std::get_if<Same>(&value);
    if (same != nullptr) *field = *same;
    return same != nullptr;
  }
  bool operator()(std::uint32_t* field) const { return set_number(*field); }
  bool operator()(std::uint64_t* field) const { return set_number(*field); }
  bool operator()(TxId* field) const { return set_number(field->value); }
  template <typename Count, typename Unit>
  bool operator()(std::chrono::duration<Count, Unit>* field) const {
    using Time = std::chrono::duration<Count, Unit>;
    const auto* count = std::get_if<std::int64_t>(&value);
    if (count != nullptr) *field = std::min(Time(*count), Time(kLongestTime));
    return count != nullptr;
  }
  template <typename Value>
  bool operator()(std::optional<Value>* field) const {
    return (*this)(&field->emplace());
  }
  bool operator()(Elector* field) const {
    const auto* name = std::get_if<std::string>(&value);
    if (name == nullptr || (*name != "leases" && *name != "caller")) return false;
    *field = *name == "leases" ? Elector::kLeases : Elector::kCaller;
    return true;
  }

  template <std::unsigned_integral Number>
  bool set_number(Number& field) const {
    const auto* number = std::get_if<std::int64_t>(&value);
    if (number == nullptr || !std::in_range<Number>(*number)) return false;
    field = static_cast<Number>(*number);
    return true;
  }
};

struct TimeUnit {
  std::chrono::milliseconds tick{0};
  std::string_view name{};
  std::string_view ending{};  // of the option's keys
};

TimeUnit time_unit_of(const OptionField::Pointer& field) {
  using namespace std::chrono;
  if (std::holds_alternative<milliseconds*>(field)) return {milliseconds(1), "ms", "_ms"};
  if (std::holds_alternative<std::optional<seconds>*>(field)) return {seconds(1), "seconds", "_s"};
  if (std::holds_alternative<hours*>(field)) return {hours(1), "hours", "_h"};
  return {};
}

OptionRow::Kind kind_of_value(const ConfigValue& value) {
  if (std::holds_alternative<std::string>(value)) return OptionRow::Kind::kText;
  if (std::holds_alternative<std::vector<std::string>>(value)) return OptionRow::Kind::kList;
  return std::holds_alternative<bool>(value) ? OptionRow::Kind::kFlag : OptionRow::Kind::kNumber;
}

}  // namespace

ConfigValue OptionField::get(const AllOptions& all) const {
  return std::visit(GetField(), in(const_cast<AllOptions&>(all)));  // GetField only reads
}

bool OptionField::set(AllOptions& all, const ConfigValue& value) const {
  return std::visit(SetField{value}, in(all));
}

OptionRow::OptionRow(std::vector<OptionField> all_fields, const OptionRange& values,
                     std::string_view text, const OldSpellings& old)
    : fields(std::move(all_fields)),
      range(values),
      meaning(text),
      key(old.key),
      yarn_key(old.yarn_key) {
  AllOptions defaults;
  const OptionField& first = fields.front();
  const TimeUnit time = time_unit_of(first.in(defaults));
  kind = kind_of_value(first.get(defaults));
  tick = time.tick;
  if (range.unit.empty()) range.unit = kind == Kind::kFlag ? "true or false" : time.name;
  if (std::holds_alternative<std::uint32_t*>(first.in(defaults)))
    range.max = std::min<std::int64_t>(range.max, std::numeric_limits<std::uint32_t>::max());
  CHECK((range.holds != nullptr) == (kind == Kind::kText || kind == Kind::kList), first.path);

  const std::string_view part = first.path.substr(0, first.path.find('.'));
  const std::string word =
      fmt::format("{}{}", first.path.substr(first.path.find('.') + 1), time.ending);
  if (key.empty() && part != "client") key = (part == "node" ? "node." : "replica.") + word;
  // A ResourceManager takes no clients, and the jar itself sets the other options of its replica.
  if (yarn_key.empty() && (part == "engine" || part == "node")) {
    yarn_key = (part == "node" ? "node." : "") + word;
    std::ranges::replace(yarn_key, '_', '-');
  }
}

bool OptionRow::takes(const ConfigValue& value) const {
  if (kind_of_value(value) != kind) return false;
  if (const auto* text = std::get_if<std::string>(&value)) return range.holds(*text);
  if (const auto* list = std::get_if<std::vector<std::string>>(&value))
    return std::ranges::all_of(*list, range.holds);
  if (const auto* number = std::get_if<std::int64_t>(&value))
    return (*number >= range.min && *number <= range.max) || (*number == 0 && range.or_zero);
  return kind == Kind::kFlag;
}

std::string OptionRow::expected() const {
  if (kind != Kind::kNumber) return std::string(kind == Kind::kFlag ? range.unit : range.expected);
  return fmt::format("{}a whole number from {} {}", range.or_zero ? "0, or " : "", range.min,
                     range.max == OptionRange::kNoLimit ? "on" : fmt::format("to {}", range.max));
}

ConfigValue OptionRow::parse(const std::string& text) const {
  if (kind == Kind::kFlag && (text == "true" || text == "false")) return text == "true";
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (kind == Kind::kNumber && error == std::errc() && end == text.data() + text.size())
    return number;
  return text;
}

void OptionRow::set(AllOptions& all, const ConfigValue& value) const {
  for (const OptionField& field : fields) {
    const bool is_set = field.set(all, value);
    CHECK(is_set, field.path);
  }
}

std::string OptionRow::flag() const {
  if (key.empty() || key == "journal" || key.starts_with("replica.")) return "";
  std::string flag = "--" + key;
  std::ranges::replace_if(flag, [](char c) { return c == '.' || c == '_'; }, '-');
  return flag;
}

}  // namespace varve
