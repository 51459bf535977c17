#include "tools/log/text_pattern.h"

#include <fmt/format.h>
#include <regex.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <memory>
#include <string_view>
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

  void add(PatternSize more) {
    characters += more.characters;
    operators += more.operators;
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
  return {one.characters * copies, one.operators * copies + (most - least)};
}

Result<void> check_pattern_size(std::string_view rest) {
  std::vector<PatternSize> groups(1);  // the open ones, each without `last`
  PatternSize last;                    // what a repetition would repeat
  while (!rest.empty()) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == '*' || c == '?') {
      ++last.operators;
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
      if (c == '(') groups.emplace_back();
      if (c == '[') skip_set(rest);
      if (c == '\\' && !rest.empty()) {
        last.operators =
            std::string_view("bB<>`'").find(rest.front()) == std::string_view::npos ? 0 : 1;
        rest.remove_prefix(1);
      }
    }
    PatternSize all = last;
    for (const PatternSize& group : groups) all.add(group);
    if (groups.size() > kPatternDepthMax + 1 || all.characters > kPatternCharactersMax ||
        all.operators > kPatternOperatorsMax)
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("the pattern is too large: expected at most {} levels of brackets, and {} "
                      "characters and {} operators when its repetitions are written out",
                      kPatternDepthMax, kPatternCharactersMax, kPatternOperatorsMax));
  }
  return ok();
}

}  // namespace

Result<std::function<bool(const std::string&)>> compile_pattern(const PatternOptions& options) {
  constexpr std::string_view kSpecial = R"(\^$.[|()*+?{)";
  std::string pattern;
  for (const char c : options.pattern) {
    if (options.fixed && kSpecial.find(c) != kSpecial.npos) pattern += '\\';
    pattern += c;
  }
  TRY(check_pattern_size(pattern));
  auto made = std::make_unique<regex_t>();
  const int flags = REG_EXTENDED | REG_NOSUB | (options.ignore_case ? REG_ICASE : 0);
  if (const int mistake = ::regcomp(made.get(), pattern.c_str(), flags); mistake != 0) {
    std::array<char, 200> why{};
    ::regerror(mistake, made.get(), why.data(), why.size());
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{:?} is no regular expression: {}", options.pattern, why.data()));
  }
  const std::shared_ptr<regex_t> compiled(made.release(), [](regex_t* old) {
    ::regfree(old);
    delete old;
  });
  return [compiled, invert = options.invert](const std::string& text) {
    return (::regexec(compiled.get(), text.c_str(), 0, nullptr, 0) == 0) != invert;
  };
}

}  // namespace varve
