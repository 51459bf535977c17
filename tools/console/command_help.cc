#include "tools/console/command_help.h"

#include <charconv>
#include <concepts>
#include <span>

namespace varve {
namespace {

// The order of the fields, for writing and for reading.
template <typename Coder>
bool code_help(Coder& code, OptionHelp& help) {
  return code(help.names) && code(help.value) && code(help.choices) && code(help.description) &&
         code(help.required) && code(help.repeats);
}

template <typename Coder>
bool code_help(Coder& code, CommandHelp& help) {
  return code(help.name) && code(help.path) && code(help.description) && code(help.footer) &&
         code(help.arguments) && code(help.options) && code(help.commands);
}

template <typename Help>
concept HelpRecord = std::same_as<Help, OptionHelp> || std::same_as<Help, CommandHelp>;

struct HelpEncoder {
  bool operator()(const std::string& field) {
    text += field + kHelpFieldEnd;
    return true;
  }
  bool operator()(bool flag) { return (*this)(std::string(flag ? "yes" : "no")); }
  bool operator()(HelpRecord auto& help) { return code_help(*this, help); }
  template <typename Item>
  bool operator()(std::vector<Item>& list) {
    (*this)(std::to_string(list.size()));
    for (Item& item : list) (*this)(item);
    return true;
  }

  std::string text;
};

struct HelpDecoder {
  bool operator()(std::string& field) {
    if (rest.empty()) return false;
    field = rest.front();
    rest = rest.subspan(1);
    return true;
  }
  bool operator()(bool& flag) {
    std::string word;
    flag = (*this)(word) && word == "yes";
    return flag || word == "no";
  }
  bool operator()(HelpRecord auto& help) { return code_help(*this, help); }
  template <typename Item>
  bool operator()(std::vector<Item>& list) {
    std::string digits;
    std::size_t count = 0;
    if (!(*this)(digits) ||
        std::from_chars(digits.data(), digits.data() + digits.size(), count).ec != std::errc())
      return false;
    while (list.size() < count)
      if (!(*this)(list.emplace_back())) return false;
    return true;
  }

  std::span<const std::string> rest;
};

}  // namespace

std::string encode_help(CommandHelp help) {
  HelpEncoder encode;
  encode(help);
  return encode.text;
}

std::optional<CommandHelp> decode_help(const std::vector<std::string>& fields) {
  HelpDecoder decode{fields};
  CommandHelp help;
  if (!decode(help) || !decode.rest.empty()) return std::nullopt;
  return help;
}

}  // namespace varve
