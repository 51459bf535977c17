#include "tools/view/filter_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/result.h"
#include "base/text/kj_text.h"
#include "base/text/nearest_word.h"
#include "tools/view/control_printer.h"
#include "tools/view/filter_node.h"
#include "tools/view/frame_printer.h"
#include "tools/view/log_walk.h"

namespace varve {

namespace {

using Comparison = FilterNode::Kind;

// A generic type may contain ever new types, so the search needs an end.
constexpr std::size_t kTypesCheckedMax = 10'000;
// As microseconds, a smaller number is before 1974. It is a year, or it has another unit.
constexpr FilterNumber kWallUsMin = 100'000'000'000'000;

void add_once(std::vector<std::string>& words, std::string_view word) {
  if (std::ranges::find(words, word) == words.end()) words.emplace_back(word);
}

capnp::Type without_lists(capnp::Type type) {
  while (type.isList()) type = type.asList().getElementType();
  return type;
}

std::string mistake_for_number(const FilterNode& asked) {
  if (asked.number || asked.real) return "";
  if (asked.kind == Comparison::kContains &&
      asked.text.find_first_not_of("0123456789.-") == std::string::npos)
    return "";
  return fmt::format("{} is a number{}, and {:?} is none", asked.name,
                     asked.wall_us ? " whose unit the schema does not tell" : "", asked.text);
}

std::string mistake_for_time(const FilterNode& asked) {
  if (asked.kind == Comparison::kContains) return "a time is compared with =, < or >, not with ~";
  if (asked.wall_us || (asked.number && (*asked.number == 0 || *asked.number >= kWallUsMin)))
    return "";
  return fmt::format(
      "{:?} is no time; expected one such as 2026-03-01T08:00:30 (UTC), "
      "2026-03-01T09:00+01:00, or microseconds since 1970",
      asked.text);
}

std::string mistake_for_choice(const FilterNode& asked, const std::vector<std::string>& values) {
  if (asked.kind != Comparison::kEqual && asked.kind != Comparison::kContains)
    return fmt::format("the values of {} have no order; use =, != or ~", asked.name);
  const auto is_meant = [&](const std::string& value) {
    return asked.kind == Comparison::kEqual ? value == asked.text
                                            : value.find(asked.text) != std::string::npos;
  };
  if (std::ranges::any_of(values, is_meant)) return "";
  return fmt::format("{} is never {:?}; it is one of {}", asked.name, asked.text,
                     fmt::join(values, ", "));
}

std::string mistake_for_type(const FilterNode& asked, capnp::Type type) {
  if (asked.kind == Comparison::kIsSet || type.isText()) return "";
  if (type.isBool()) return mistake_for_choice(asked, {"true", "false"});
  if (type.which() >= capnp::schema::Type::INT8 && type.which() <= capnp::schema::Type::FLOAT64)
    return mistake_for_number(asked);
  if (type.isEnum()) {
    std::vector<std::string> names;
    for (const auto one : type.asEnum().getEnumerants())
      names.emplace_back(view(one.getProto().getName()));
    // A value that the schema has no name for is printed as a number.
    if (asked.number && *asked.number >= static_cast<FilterNumber>(names.size())) return "";
    return mistake_for_choice(asked, names);
  }
  if (asked.kind == Comparison::kEqual && asked.text == "true") return "";
  return fmt::format("{} is no text and no number; its name alone asks whether it is set",
                     asked.name);
}

struct NamedField {
  capnp::Type type;
  bool hidden = false;
};

// Follows a name with dots from `from` on.
std::optional<NamedField> field_named(const RecordPrinter& records, NamedField from,
                                      std::string_view name) {
  while (from.type.isStruct()) {
    const std::size_t dot = name.find('.');
    const std::string first(name.substr(0, dot));
    KJ_IF_MAYBE (field, from.type.asStruct().findFieldByName({first.c_str(), first.size()})) {
      from = {without_lists(field->getType()), from.hidden || records.hides(*field)};
      if (dot == std::string_view::npos) return from;
      name.remove_prefix(dot + 1);
    } else {
      break;
    }
  }
  return std::nullopt;
}

// The names that RecordPrinter::each_operation() can give.
void add_operations(capnp::StructSchema root, std::vector<std::string>& names) {
  const auto add_members = [&](capnp::StructSchema type) {
    for (const auto member : type.getUnionFields())
      add_once(names, view(member.getProto().getName()));
  };
  if (root.getUnionFields().size() > 0) return add_members(root);
  for (const auto field : root.getFields())
    if (const capnp::Type type = without_lists(field.getType()); type.isStruct())
      add_members(type.asStruct());
}

}  // namespace

FilterCheck::FilterCheck(const Filter& filter) {
  for (const auto& node : filter.comparisons()) asked_.push_back({.node = node});
}

template <typename MistakeOf>
void FilterCheck::add_name(std::string_view name, MistakeOf mistake_of) {
  add_once(names_, name);
  for (Asked& asked : asked_) {
    if (asked.fits || asked.node->name != name) continue;
    asked.mistake = asked.node->kind == Comparison::kIsSet ? "" : mistake_of(*asked.node);
    asked.fits = asked.mistake.empty();
  }
}

void FilterCheck::add_names(std::string_view name, const std::vector<std::string>& values) {
  add_name(name, [&](const FilterNode& asked) { return mistake_for_choice(asked, values); });
}

void FilterCheck::add_positions() {
  add_name("txid", mistake_for_number);
  add_name("epoch", mistake_for_number);
}

// No filter is refused for a schema that cannot be read.
void FilterCheck::accept_all() {
  for (Asked& asked : asked_) asked.fits = true;
}

void FilterCheck::add_transactions(const RecordPrinter* transactions) {
  for (int kind = static_cast<int>(FrameKind::kData);
       kind_name(static_cast<FrameKind>(kind)) != "unknown"; ++kind)
    add_once(kinds_, kind_name(static_cast<FrameKind>(kind)));
  add_name("submitter", [](const FilterNode&) { return std::string(); });
  // The fields of an expiry.
  for (const char* name : {"set", "timers", "key", "timers.key"})
    add_name(name, [](const FilterNode&) { return std::string(); });
  for (const char* name : {"set_by", "timers.set_by"}) add_name(name, mistake_for_number);
  if (transactions != nullptr) {
    add_fields(*transactions);
    try {
      add_operations(transactions->type(), kinds_);
    } catch (const kj::Exception&) {
      accept_all();
    }
  }
  add_positions();
  // A field may have this name too, but a range always meets the transaction's own time.
  for (Asked& asked : asked_)
    if (asked.node->name == "time" && asked.node->kind != Comparison::kEqual) asked.fits = false;
  add_name("time", mistake_for_time);
  add_names("kind", kinds_);
}

void FilterCheck::add_image(const ImageReader& image, Secrets secrets, std::string_view section) {
  if (asked_.empty()) return;
  const auto schema = CompiledSchema::load(as_bytes(image.toc().schema.compiled));
  std::vector<std::string> sections;
  for (const SectionEntry& entry : image.toc().sections) {
    if (!section.empty() && entry.info().name != section) continue;
    sections.push_back(entry.info().name);
    if (!schema) continue;
    if (const auto type = (*schema)->struct_type(entry.record_type))
      add_fields(RecordPrinter(schema->get(), *type, secrets));
  }
  add_positions();
  add_names("section", sections);
}

// A name may begin at any depth, so each struct that the root leads to is a beginning.
void FilterCheck::add_fields(const RecordPrinter& records) {
  if (asked_.empty()) return;
  using Reached = std::pair<capnp::StructSchema, bool>;  // and whether a hidden field leads to it
  std::vector<Reached> reached{{records.type(), false}};
  try {
    for (std::size_t next = 0; next < reached.size(); ++next) {
      if (reached.size() > kTypesCheckedMax) return accept_all();
      const auto [type, hidden] = reached[next];
      add_struct(records, type, hidden);
      for (const auto field : type.getFields()) {
        const capnp::Type inner = without_lists(field.getType());
        if (!inner.isStruct()) continue;
        const Reached found{inner.asStruct(), hidden || records.hides(field)};
        if (std::ranges::find(reached, found) == reached.end()) reached.push_back(found);
      }
    }
  } catch (const kj::Exception&) {
    accept_all();
  }
}

void FilterCheck::add_struct(const RecordPrinter& records, capnp::StructSchema type, bool hidden) {
  for (const auto field : type.getFields())
    if (names_.size() < kTypesCheckedMax) add_once(names_, view(field.getProto().getName()));
  for (Asked& asked : asked_) {
    if (asked.fits) continue;
    const auto field = field_named(records, {type, hidden}, asked.node->name);
    if (!field) continue;
    asked.mistake = field->hidden ? asked.node->name + " is secret; add --secrets"
                                  : mistake_for_type(*asked.node, field->type);
    asked.fits = asked.mistake.empty();
  }
}

Result<void> FilterCheck::result() const {
  const auto wrong = std::ranges::find(asked_, false, &Asked::fits);
  if (wrong == asked_.end()) return ok();
  if (!wrong->mistake.empty()) return fail(ErrorCode::kInvalidArgument, wrong->mistake);
  const std::string& name = wrong->node->name;
  std::string text = fmt::format("the records have no field {:?}", name);
  if (!names_.empty())
    text += "; the nearest name is " + nearest_word(name.substr(name.rfind('.') + 1), names_);
  return fail(ErrorCode::kInvalidArgument, std::move(text));
}

Task<Result<void>> check_log_filter(Seams seams, std::vector<std::string> places, Filter filter,
                                    Secrets secrets) {
  FilterCheck check(filter);
  check.add_transactions(nullptr);
  const ViewOptions options{.secrets = secrets};
  StringSink nowhere;
  FramePrinter segment(options, nowhere);
  const LogWalk::OnDamage told_later = [](const Error&) {};
  bool good = check.result().has_value();
  bool has_read = false;
  for (const std::string& place : places) {
    if (good) break;
    auto log = co_await LogWalk::open(seams, place, told_later);
    while (log && !good) {
      const auto frame = co_await (*log)->next();
      if (!frame || !*frame) break;
      if (!(*frame)->header->rolls() || !segment.begin_segment(**frame)) continue;
      check.add_transactions(segment.records());
      good = check.result().has_value();
      has_read = true;
    }
  }
  if (good || !has_read) co_return ok();
  co_return fail(check.result().error().within("the filter"));
}

Result<void> check_image_filter(const Filter& filter, const ImageReader& image, Secrets secrets,
                                std::string_view section) {
  FilterCheck check(filter);
  check.add_image(image, secrets, section);
  if (const Result<void> good = check.result(); !good)
    return fail(good.error().within("the filter"));
  return ok();
}

}  // namespace varve
