// What the tests of stores share.
#pragma once

#include <gmock/gmock.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <string>

#include "varve/error.h"

namespace varve {

// "ok", or "no_space: the text".
template <typename T>
std::string outcome_text(const Result<T>& result) {
  if (result) return "ok";
  return std::string(to_string(result.error().code())) + ": " + result.error().text();
}

// An error of one line with this code and this text in it. All keys of the tests hold "dummy".
inline auto is_store_error(const std::string& code, const std::string& text) {
  using ::testing::HasSubstr;
  using ::testing::Not;
  return ::testing::AllOf(::testing::StartsWith(code + ": "), HasSubstr(text), Not(HasSubstr("\n")),
                          Not(HasSubstr("dummy")));
}

// Its changes last until its end.
class ScopedEnvironment {
 public:
  ScopedEnvironment() = default;
  ScopedEnvironment(const ScopedEnvironment&) = delete;
  ~ScopedEnvironment() {
    for (const auto& [name, value] : before_)
      value ? ::setenv(name.c_str(), value->c_str(), 1) : ::unsetenv(name.c_str());
  }

  void set(const char* name, const std::string& value) {
    const char* old = std::getenv(name);
    before_.emplace(name, old == nullptr ? std::optional<std::string>() : old);
    ::setenv(name, value.c_str(), 1);
  }

 private:
  std::map<std::string, std::optional<std::string>> before_;
};

}  // namespace varve
