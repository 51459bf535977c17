#include "library/json/json_element.h"

#include <algorithm>
#include <new>
#include <utility>
#include <vector>

#include "base/text/utf8.h"

#if __has_include(<nlohmann/json.hpp>)
#include <nlohmann/json.hpp>

namespace varve {

namespace {

// `at` counts from 1.
std::string malformed_at(std::string_view text, std::size_t at) {
  const std::string_view before = text.substr(0, at == 0 ? 0 : at - 1);
  const auto lines = std::ranges::count(before, '\n');
  std::string mistake =
      "the JSON is malformed at character " + std::to_string(at - (before.rfind('\n') + 1));
  if (lines > 0) mistake += " of the entry's line " + std::to_string(lines + 1);
  while (!text.empty() && utf8_length(text) > 0) text.remove_prefix(utf8_length(text));
  return text.empty() ? mistake : mistake + "; it is not in UTF-8";
}

// The number of children of each list and object, in the order of their beginnings. A vector that
// grows would take three times their memory.
std::vector<std::uint32_t> child_counts(std::string_view text) {
  std::vector<std::uint32_t> counts;
  std::vector<std::size_t> open;
  bool is_quoted = false;
  for (std::size_t at = 0; at < text.size() && open.size() <= kElementDepthMax; ++at) {
    const char c = text[at];
    if (c == '\\') ++at;
    if (c == '"') is_quoted = !is_quoted;
    if (is_quoted) continue;
    if (c == '[' || c == '{') {
      open.push_back(counts.size());
      counts.push_back(1);
    }
    if (open.empty()) continue;
    if (c == ',' && text[at - 1] != ',') ++counts[open.back()];
    if (c == ']' || c == '}') open.pop_back();
  }
  return counts;
}

class JsonEvents final : public nlohmann::json_sax<nlohmann::json> {
 public:
  JsonEvents(std::string_view text, std::size_t levels_max)
      : text_(text), levels_max_(levels_max) {}

  Element& root() { return root_; }
  const std::string& mistake() const { return mistake_; }

  bool null() override {
    add().is_null = true;
    return true;
  }
  bool boolean(bool value) override { return add_text(Shape::kTruth, value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override {
    add_text(Shape::kNumber, std::to_string(value));
    // The parser calls this only for a number with a sign.
    (open_.empty() ? root_ : open_.back()->children.back()).is_negative_zero = value == 0;
    return true;
  }
  bool number_unsigned(number_unsigned_t value) override {
    return add_text(Shape::kNumber, std::to_string(value));
  }
  bool number_float(number_float_t, const string_t& digits) override {
    std::string text = digits;  // with the decimal point of the locale
    if (const auto point = text.find_first_not_of("0123456789+-eE"); point != std::string::npos)
      text[point] = '.';
    return add_text(Shape::kNumber, std::move(text));
  }
  bool string(string_t& value) override { return add_text(Shape::kText, std::move(value)); }
  bool binary(binary_t&) override { return false; }
  bool key(string_t& name) override {
    next_name_ = name;
    return true;
  }
  bool start_object(std::size_t) override { return open(Shape::kObject); }
  bool end_object() override { return close(); }
  bool start_array(std::size_t) override { return open(Shape::kList); }
  bool end_array() override { return close(); }
  // The library's own text would quote the input, which may be long and secret.
  bool parse_error(std::size_t at, const std::string&, const nlohmann::json::exception&) override {
    mistake_ = malformed_at(text_, at);
    return false;
  }

 private:
  Element& add() {
    Element& element = open_.empty() ? root_ : open_.back()->children.emplace_back();
    element.name = std::exchange(next_name_, kItemName);
    return element;
  }
  bool add_text(Shape shape, std::string text) {
    Element& element = add();
    element.shape = shape;
    element.text = std::move(text);
    return true;
  }
  bool open(Shape shape) {
    open_.push_back(&add());
    open_.back()->shape = shape;
    if (opened_ < counts_.size() && counts_[opened_] > 1)
      open_.back()->children.reserve(counts_[opened_]);
    ++opened_;
    if (open_.size() > levels_max_)
      mistake_ =
          "the JSON is nested too deeply: more than " + std::to_string(levels_max_) + " levels";
    return mistake_.empty();
  }
  bool close() {
    open_.pop_back();
    return true;
  }

  std::string_view text_;
  std::size_t levels_max_;
  std::vector<std::uint32_t> counts_ = child_counts(text_);
  std::size_t opened_ = 0;
  Element root_;
  std::vector<Element*> open_;
  std::string next_name_{kEntryName};
  std::string mistake_;
};

}  // namespace

Result<Element> element_from_json(std::string_view text, std::size_t levels_max) try {
  JsonEvents events(text, levels_max);
  if (!nlohmann::json::sax_parse(text, &events))
    return fail(ErrorCode::kInvalidArgument, events.mistake());
  // The parser takes a zero byte for the end of its input.
  if (const std::size_t zero = text.find('\0'); zero != std::string_view::npos)
    return fail(ErrorCode::kInvalidArgument, malformed_at(text, zero + 1));
  return std::move(events.root());
} catch (const std::bad_alloc&) {
  return fail(ErrorCode::kTooLarge, "the JSON does not fit into the memory");
}

}  // namespace varve
#else
varve::Result<varve::Element> varve::element_from_json(std::string_view /*text*/,
                                                       std::size_t /*levels_max*/) {
  return fail(ErrorCode::kInvalidArgument, "this Varve was built without nlohmann-json3-dev");
}
#endif
