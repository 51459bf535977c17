#include "tools/log/text_pattern.h"

#include <fmt/format.h>
#include <regex.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <clocale>
#include <cstdint>
#include <memory>
#include <ranges>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/result.h"

namespace varve {

namespace {

// regcomp() has no limits of its own. It calls itself for each bracket, writes each repetition out,
// and needs memory for each pair of operators.
constexpr std::size_t kPatternDepthMax = 100;
constexpr std::uint64_t kPatternCharactersMax = 128u << 10;
constexpr std::uint64_t kPatternOperatorsMax = 2'000;

struct PatternSize {
  std::uint64_t characters = 0;
  std::uint64_t operators = 0;
  std::uint64_t choices = 0;  // dots, sets, inner alternatives and optional parts

  void add(PatternSize more) {
    characters += more.characters;
    operators += more.operators;
    choices += more.choices;
  }
};

// Takes the rest of "[a-z]", "[]a]" or "[[:alpha:]]".
void skip_set(std::string_view& rest) {
  std::size_t at = rest.starts_with('^') ? 1 : 0;
  for (const std::size_t first = at; at < rest.size() && (at == first || rest[at] != ']'); ++at) {
    const std::string_view two = rest.substr(at, 2);
    if (two == "[:" || two == "[." || two == "[=")
      at = std::min(rest.find(std::string{two[1], ']'}, at + 2), rest.size()) + 1;
  }
  rest.remove_prefix(std::min(at + 1, rest.size()));
}

// Takes the rest of "{2}", "{2,}" or "{2,5}", and gives the size of `one` when it is written out.
PatternSize repeated(PatternSize one, std::string_view& rest) {
  const std::string_view bounds = rest.substr(0, rest.find('}'));
  rest.remove_prefix(std::min(bounds.size() + 1, rest.size()));
  const char* const end = bounds.data() + bounds.size();
  std::uint32_t least = 0;
  const char* const comma = std::from_chars(bounds.data(), end, least).ptr;
  std::uint64_t most = least;
  if (std::uint32_t given = 0; comma != end)
    most = std::from_chars(comma + 1, end, given).ec == std::errc() ? std::max(given, least)
                                                                    : most + 1;
  const std::uint64_t copies = std::max<std::uint64_t>(most, 1);
  return {one.characters * copies, one.operators * copies + (most - least),
          one.choices * copies + (most - least)};
}

struct PatternShape {
  std::vector<std::size_t> alternatives{0};  // where the outermost ones begin
  bool repeats_without_end = false;
  bool refers_back = false;
  std::uint64_t choices = 0;
};

Result<PatternShape> shape_of(std::string_view pattern) {
  PatternShape shape;
  std::string_view rest = pattern;
  std::vector<PatternSize> groups(1);  // the open ones, each without `last`
  PatternSize last;                    // what a repetition would repeat
  while (!rest.empty()) {
    const char c = rest.front();
    rest.remove_prefix(1);
    const bool is_open_ended = c == '{' && rest.substr(0, rest.find('}')).ends_with(',');
    if (c == '*' || c == '+' || is_open_ended) shape.repeats_without_end = true;
    if (c == '|' && groups.size() == 1) shape.alternatives.push_back(pattern.size() - rest.size());
    if (c == '*' || c == '?') {
      ++last.operators;
      if (c == '?') ++last.choices;
    } else if (c == '+') {
      last.add({last.characters, last.operators + 1});
    } else if (c == '{') {
      last = repeated(last, rest);
    } else if (c == ')' && groups.size() > 1) {
      last.add(groups.back());
      groups.pop_back();
    } else {
      groups.back().add(last);
      last = {1, std::string_view("(|^$").find(c) == std::string_view::npos ? 0u : 1u};
      if (c == '.' || c == '[' || c == '\\' || (c == '|' && groups.size() > 1)) last.choices = 1;
      if (c == '(') groups.emplace_back();
      if (c == '[') skip_set(rest);
      if (c == '\\' && !rest.empty()) {
        if (std::string_view("wWsS").find(rest.front()) == std::string_view::npos) last.choices = 0;
        if (rest.front() >= '1' && rest.front() <= '9') shape.refers_back = true;
        last.operators =
            std::string_view("bB<>`'").find(rest.front()) == std::string_view::npos ? 0 : 1;
        rest.remove_prefix(1);
      }
    }
    PatternSize all = last;
    for (const PatternSize& group : groups) all.add(group);
    shape.choices = all.choices;
    if (groups.size() > kPatternDepthMax + 1 || all.characters > kPatternCharactersMax ||
        all.operators > kPatternOperatorsMax)
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("the pattern is too large: expected at most {} levels of brackets, and {} "
                      "characters and {} operators when its repetitions are written out",
                      kPatternDepthMax, kPatternCharactersMax, kPatternOperatorsMax));
  }
  return shape;
}

// regexec() begins anew at each character where a match could begin, so "A.*B" reads the rest of
// the text once for each A. With "^.*" before each alternative, regexec() makes one pass.
std::string for_one_pass(std::string pattern, const PatternShape& shape) {
  for (const std::size_t at : std::views::reverse(shape.alternatives)) pattern.insert(at, "^.*");
  return pattern;
}

using Locale = std::shared_ptr<std::remove_pointer_t<locale_t>>;

// regcomp() and regexec() take their characters from the locale of the thread.
class LocaleScope {
 public:
  explicit LocaleScope(const Locale& locale) : before_(::uselocale(locale.get())) {}
  ~LocaleScope() { ::uselocale(before_); }
  LocaleScope(const LocaleScope&) = delete;
  LocaleScope& operator=(const LocaleScope&) = delete;

 private:
  locale_t before_;
};

Result<Locale> utf8_locale() {
  auto* const made = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (made == nullptr)
    return fail(ErrorCode::kNotFound, "a pattern needs the C library's locale C.UTF-8; install it");
  return Locale(made, ::freelocale);
}

Result<std::shared_ptr<regex_t>> compile(const std::string& pattern,
                                         const PatternOptions& options) {
  auto made = std::make_unique<regex_t>();
  const int flags = REG_EXTENDED | REG_NOSUB | (options.ignore_case ? REG_ICASE : 0);
  if (const int mistake = ::regcomp(made.get(), pattern.c_str(), flags); mistake != 0) {
    std::array<char, 200> why{};
    ::regerror(mistake, made.get(), why.data(), why.size());
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{:?} is no regular expression: {}", options.pattern, why.data()));
  }
  return std::shared_ptr<regex_t>(made.release(), [](regex_t* old) {
    ::regfree(old);
    delete old;
  });
}

}  // namespace

Result<std::function<bool(const std::string&)>> compile_pattern(const PatternOptions& options) {
  constexpr std::string_view kSpecial = R"(\^$.[|()*+?{)";
  std::string pattern;
  for (const char c : options.pattern) {
    if (options.fixed && kSpecial.find(c) != kSpecial.npos) pattern += '\\';
    pattern += c;
  }
  ASSIGN_OR_RETURN(const PatternShape shape, shape_of(pattern));
  ASSIGN_OR_RETURN(const Locale locale, utf8_locale());
  const LocaleScope compiling(locale);
  // The user's own pattern is compiled in each case, because "^.*" would make "*a" well formed.
  ASSIGN_OR_RETURN(std::shared_ptr<regex_t> compiled, compile(pattern, options));
  // Each attempt of another pattern is short. No automaton can follow a back-reference. And each
  // choice may double the states of the automaton, which regexec() never frees.
  constexpr std::uint64_t kChoicesMax = 10;
  if (shape.repeats_without_end && !shape.refers_back && shape.choices <= kChoicesMax) {
    ASSIGN_OR_RETURN(compiled, compile(for_one_pass(pattern, shape), options));
  }
  return [compiled, locale, invert = options.invert](const std::string& text) {
    const LocaleScope matching(locale);
    return (::regexec(compiled.get(), text.c_str(), 0, nullptr, 0) == 0) != invert;
  };
}

}  // namespace varve
