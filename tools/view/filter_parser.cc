#include <fmt/format.h>

#include <cctype>
#include <charconv>
#include <span>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "tools/view/filter_node.h"

namespace varve {
namespace {

constexpr unsigned kFilterDepthMax = 100;
constexpr std::size_t kFilterBytesMax = 128u << 10;
constexpr std::size_t kFilterBytesQuoted = 500;

std::optional<FilterNumber> number_in(const std::string& text) {
  std::uint64_t magnitude = 0;
  const bool negative = text.starts_with("-");
  const char* const begin = text.data() + (negative ? 1 : 0);
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(begin, end, magnitude);
  if (error != std::errc() || stop != end) return std::nullopt;
  return negative ? -FilterNumber{magnitude} : FilterNumber{magnitude};
}

std::optional<double> real_in(const std::string& text) {
  double value = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return value;
}

bool is_part_of_word(char c) {
  return !std::isspace(static_cast<unsigned char>(c)) &&
         std::string_view("()=!<>~\"").find(c) == std::string_view::npos;
}

}  // namespace

// One character of the text after the other, by recursive descent.
class FilterParser {
 public:
  explicit FilterParser(const std::string& text) : text_(text) {}

  Result<Filter> parse() {
    ASSIGN_OR_RETURN(auto root, alternatives(0));
    skip_blanks();
    if (at_ != text_.size()) return wrong("\"and\", \"or\" or the end");
    auto node = std::make_shared<Filter::Node>();
    static_cast<FilterNode&>(*node) = *root;
    filter_.root_ = std::move(node);
    return std::move(filter_);
  }

 private:
  using Part = std::shared_ptr<const FilterNode>;

  Result<Part> alternatives(unsigned depth) {
    std::vector<Part> parts;
    do {
      ASSIGN_OR_RETURN(parts.emplace_back(), all_of(depth));
    } while (take_word("or"));
    return balanced(FilterNode::Kind::kOr, parts);
  }
  Result<Part> all_of(unsigned depth) {
    std::vector<Part> parts;
    do {
      ASSIGN_OR_RETURN(parts.emplace_back(), one(depth));
    } while (take_word("and"));
    return balanced(FilterNode::Kind::kAnd, parts);
  }
  Result<Part> one(unsigned depth) {
    if (depth == kFilterDepthMax) return wrong("fewer brackets");
    if (take_word("not")) {
      ASSIGN_OR_RETURN(Part negated, one(depth + 1));
      return joined(FilterNode::Kind::kNot, std::move(negated), nullptr);
    }
    if (!take("(")) return comparison();
    ASSIGN_OR_RETURN(Part inner, alternatives(depth + 1));
    if (!take(")")) return wrong("\")\"");
    return inner;
  }
  Result<Part> comparison() {
    auto node = std::make_shared<FilterNode>();
    ASSIGN_OR_RETURN(node->name, word("the name of a field"));
    filter_.names_.insert(node->name.substr(node->name.rfind('.') + 1));
    filter_.comparisons_.push_back(node);
    const bool negated = take("!=");
    if (!negated) node->kind = comparator();
    if (negated) node->kind = FilterNode::Kind::kEqual;
    if (node->kind == FilterNode::Kind::kIsSet) return Part(std::move(node));
    ASSIGN_OR_RETURN(node->text, word("a value"));
    node->number = number_in(node->text);
    node->real = real_in(node->text);
    node->wall_us = parse_wall_time(node->text);
    return negated ? joined(FilterNode::Kind::kNot, std::move(node), nullptr) : std::move(node);
  }
  FilterNode::Kind comparator() {
    if (take("<=")) return FilterNode::Kind::kLessOrEqual;
    if (take(">=")) return FilterNode::Kind::kGreaterOrEqual;
    if (take("<")) return FilterNode::Kind::kLess;
    if (take(">")) return FilterNode::Kind::kGreater;
    if (take("==") || take("=")) return FilterNode::Kind::kEqual;
    return take("~") ? FilterNode::Kind::kContains : FilterNode::Kind::kIsSet;
  }
  // A long chain gives a flat tree, so that no walk through it needs a deep stack.
  static Part balanced(FilterNode::Kind kind, std::span<const Part> parts) {
    if (parts.size() == 1) return parts.front();
    const std::size_t half = parts.size() / 2;
    return joined(kind, balanced(kind, parts.first(half)), balanced(kind, parts.subspan(half)));
  }
  static Part joined(FilterNode::Kind kind, Part left, Part right) {
    auto node = std::make_shared<FilterNode>();
    node->kind = kind;
    node->left = std::move(left);
    node->right = std::move(right);
    return node;
  }

  void skip_blanks() {
    while (at_ < text_.size() && std::isspace(static_cast<unsigned char>(text_[at_]))) ++at_;
  }
  bool take(std::string_view token) {
    skip_blanks();
    if (!std::string_view(text_).substr(at_).starts_with(token)) return false;
    at_ += token.size();
    return true;
  }
  bool take_word(std::string_view token) {
    const std::size_t before = at_;
    if (take(token) && (at_ == text_.size() || !is_part_of_word(text_[at_]))) return true;
    at_ = before;
    return false;
  }
  Result<std::string> word(const char* what) {
    if (take("\"") || take("'")) {
      const std::size_t end = text_.find(text_[at_ - 1], at_);
      if (end == std::string::npos) return wrong("a second quote");
      std::string quoted = text_.substr(at_, end - at_);
      at_ = end + 1;
      return quoted;
    }
    skip_blanks();
    const std::size_t begin = at_;
    for (const std::string_view quote : {"`", "\u2018", "\u201c", "\u201e"})
      if (std::string_view(text_).substr(at_).starts_with(quote)) return wrong("a straight quote");
    while (at_ < text_.size() && is_part_of_word(text_[at_])) ++at_;
    if (at_ == begin) return wrong(what);
    return text_.substr(begin, at_ - begin);
  }
  std::unexpected<Error> wrong(const std::string& expected) const {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("expected {} at character {} of \"{}{}\"", expected, at_ + 1,
                            text_.substr(0, kFilterBytesQuoted),
                            text_.size() > kFilterBytesQuoted ? "..." : ""));
  }

  const std::string& text_;
  std::size_t at_ = 0;
  Filter filter_;
};

Result<Filter> Filter::parse(const std::string& text) {
  if (text.size() > kFilterBytesMax)
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the filter has {} bytes, expected at most {}", text.size(), kFilterBytesMax));
  return FilterParser(text).parse();
}

}  // namespace varve
