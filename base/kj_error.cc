#include "base/kj_error.h"

#include <kj/string.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "base/out_of_memory.h"

namespace varve {
namespace {

bool is_name_part(unsigned char c) {
  return std::isalnum(c) != 0 ||
         std::string_view("_.:()->").find(static_cast<char>(c)) != std::string_view::npos;
}

// KJ adds "; name = value" to its texts for each variable that it was given: addresses, lengths,
// and the text of a library below.
bool is_said_by_a_library(std::string_view name) {
  return name == "message" || name.find("strerror") != std::string_view::npos;
}

// Of "; name = value; name = ...", from the first ';' on: the name; empty: it is something else.
std::string_view variable_in(std::string_view text) {
  const std::size_t equals = text.find(" = ");
  if (!text.starts_with("; ") || equals == std::string_view::npos) return {};
  const std::string_view name = text.substr(2, equals - 2);
  return std::ranges::all_of(name, is_name_part) ? name : std::string_view();
}

std::size_t next_variable(std::string_view text, std::size_t from) {
  for (std::size_t at = text.find("; ", from); at != std::string_view::npos;
       at = text.find("; ", at + 1))
    if (!variable_in(text.substr(at)).empty()) return at;
  return text.size();
}

}  // namespace

std::string cause_of(const kj::Exception& error) {
  if (is_lack_of_memory(error)) return kOutOfMemory;
  std::string text = error.getDescription().cStr();
  std::ranges::replace(text, '\n', ' ');
  std::size_t end = next_variable(text, 0);
  std::string cause = text.substr(0, end);
  while (end < text.size()) {
    const std::string_view name = variable_in(std::string_view(text).substr(end));
    const std::size_t value = end + 2 + name.size() + 3;
    const bool said = is_said_by_a_library(name);
    end = next_variable(text, value);
    if (said) cause += ": " + text.substr(value, end - value);
  }
  // "::bind(descriptor, address): Address already in use"
  const std::size_t call = cause.find("): ");
  const std::string_view name = std::string_view(cause).substr(0, cause.find('('));
  const bool is_call =
      call != std::string::npos && !name.empty() && std::ranges::all_of(name, is_name_part);
  return is_call ? cause.substr(call + 3) : cause;
}

kj::Exception disconnected(const std::string& why) {
  return {kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(why.c_str())};
}

std::string failure_while(const std::string& doing, const kj::Exception& error) {
  const std::string cause = cause_of(error);
  return cause.starts_with(doing) ? cause : doing + ": " + cause;
}

}  // namespace varve
