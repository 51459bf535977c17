#include "tools/log/text_pattern.h"

#include <fmt/format.h>
#include <regex.h>

#include <array>
#include <memory>
#include <string_view>

namespace varve {

Result<std::function<bool(const std::string&)>> compile_pattern(const PatternOptions& options) {
  constexpr std::string_view kSpecial = R"(\^$.[|()*+?{)";
  std::string pattern;
  for (const char c : options.pattern) {
    if (options.fixed && kSpecial.find(c) != kSpecial.npos) pattern += '\\';
    pattern += c;
  }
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
