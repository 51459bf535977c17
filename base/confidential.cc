#include "base/confidential.h"

#include <algorithm>

namespace varve {
namespace {

// No ordinary text has it by chance.
constexpr std::string_view kConfidentialMark = "[varve:confidential] ";
constexpr std::string_view kWithheldText = "[withheld; see the log of the host]";

// `length_of` gets the rest of the text from a mark on, and returns how much of it is confidential.
std::string withheld_parts(std::string_view text, std::size_t (*length_of)(std::string_view)) {
  std::string shown;
  for (std::size_t mark = 0; (mark = text.find(kConfidentialMark)) != std::string_view::npos;) {
    shown.append(text.substr(0, mark)).append(kWithheldText);
    text.remove_prefix(mark);
    text.remove_prefix(std::min(length_of(text), text.size()));
  }
  return shown.append(text);
}

}  // namespace

std::string confidential(std::string_view text) {
  return std::string(kConfidentialMark).append(text);
}

Error confidential(const Error& error) {
  using enum ErrorCode;
  const ErrorCode code = error.code();
  const bool is_of_disk =
      code == kIo || code == kNoSpace || code == kReadOnly || code == kPermission;
  return is_of_disk ? error : error_of_program(error);
}

Error error_of_program(const Error& error) {
  return {error.code(), confidential(revealed(error).text()), error.cause()};
}

bool is_confidential(std::string_view text) {
  return text.find(kConfidentialMark) != std::string_view::npos;
}

std::string withheld(std::string text) {
  if (const std::size_t mark = text.find(kConfidentialMark); mark != std::string::npos)
    text.replace(mark, std::string::npos, kWithheldText);
  return text;
}

std::string withheld_in_lines(std::string_view lines) {
  return withheld_parts(lines, [](std::string_view rest) { return rest.find('\n'); });
}

std::string withheld_in_json(std::string_view json) {
  return withheld_parts(json, [](std::string_view rest) {
    std::size_t end = 0;
    while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2 : 1;
    return end;
  });
}

Error revealed(const Error& error) {
  std::string text = error.text();
  for (std::size_t at = 0; (at = text.find(kConfidentialMark, at)) != std::string::npos;)
    text.erase(at, kConfidentialMark.size());
  const Error plain(error.code(), std::move(text), error.cause());
  return error.ticket() ? plain.with_ticket(*error.ticket()) : plain;
}

}  // namespace varve
