#include "tools/console/command_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/utf8.h"
#include "library/config/profile.h"
#include "varve/error.h"

namespace varve {
namespace {

// What a command takes when its line does not name the journal or the TLS files.

void take_variable(const char* name, std::string& field) {
  const char* value = std::getenv(name);
  if (value != nullptr && *value != '\0') field = value;
}

// VARVE_JOURNAL and VARVE_TLS_*, and for each of them that is empty the file VARVE_PROFILE.
Result<Profile> profile_of_environment() {
  Profile profile;
  std::string path;
  take_variable("VARVE_PROFILE", path);
  if (!path.empty()) {
    ASSIGN_OR_RETURN(profile, read_profile(path));
  }
  take_variable("VARVE_JOURNAL", profile.journal);
  take_variable("VARVE_TLS_CERTIFICATE", profile.tls.certificate);
  take_variable("VARVE_TLS_KEY", profile.tls.key);
  take_variable("VARVE_TLS_AUTHORITIES", profile.tls.authorities);
  return profile;
}

using Words = std::vector<std::string>;

// These may also stand before the command. All but the first take a value.
constexpr std::array<std::string_view, 6> kSharedOptions{
    "--json", "--journal", "--profile", "--tls-certificate", "--tls-key", "--tls-authorities"};

// The names that other tools have for our commands.
constexpr std::array<std::pair<std::string_view, std::string_view>, 10> kUsualNames{
    {{"tail", "follow"},
     {"watch", "follow"},
     {"dump", "cat"},
     {"show", "cat"},
     {"create", "format"},
     {"failover", "transfer"},
     {"repair", "recover"},
     {"put", "submit"},
     {"read", "query"},
     {"setup", "init"}}};

Error wrong_usage(const CommandHelp& command, const std::string& text) {
  return {ErrorCode::kInvalidArgument,
          fmt::format("{} (see {} --help)", escaped(text), command.path)};
}

bool is_option_word(const std::string& word) {
  return word.size() > 1 && word[0] == '-' &&
         std::isdigit(static_cast<unsigned char>(word[1])) == 0;
}

const OptionHelp* option_named(const CommandHelp& command, const std::string& name) {
  for (const OptionHelp& option : command.options)
    if (std::ranges::count(option.names, name) > 0) return &option;
  return nullptr;
}

// The name that `word` begins, or else one that has nearly the same letters.
std::optional<std::string> name_meant(const std::string& word, const Words& names) {
  if (names.empty()) return {};
  for (const std::string& name : names)
    if (word.size() > 2 && name.starts_with(word)) return name;
  std::string near = nearest_word(word, names);
  const auto letters = [](std::string text) {
    std::erase(text, '-');
    std::ranges::sort(text);
    return text;
  };
  const std::string typed = letters(word);
  const std::string known = letters(near);
  std::string common;
  std::ranges::set_intersection(typed, known, std::back_inserter(common));
  if (3 * common.size() >= 2 * std::max(typed.size(), known.size())) return near;
  return {};
}

// Also with a mistyped kind, which must give an error. "https://..." is no address.
bool begins_as_address(const std::string& word) {
  const std::size_t end = word.find("://");
  if (end == std::string::npos || end == 0) return false;
  std::string kind;
  for (const unsigned char c : word.substr(0, end)) {
    if (std::isalnum(c) == 0) return false;
    kind += static_cast<char>(std::tolower(c));
  }
  return name_meant(kind, {"file", "shared", "quorum", "zk", "hdfs", "s3", "store"}).has_value();
}

Words commands_of(const CommandHelp& group) {
  Words names;
  for (const CommandHelp& command : group.commands)
    if (!command.hidden) names.push_back(command.name);
  return names;
}

Error unknown_command(const CommandHelp& group, const std::string& word) {
  std::string name = word;
  for (const auto& [usual, ours] : kUsualNames)
    if (word == usual) name = ours;
  Words meant;
  for (const CommandHelp* below : group.all())
    if (below != &group && !below->hidden && below->name == name) meant.push_back(below->path);
  if (const auto near = name_meant(word, commands_of(group)); near && meant.empty())
    meant.push_back(group.path + " " + *near);
  return wrong_usage(
      group,
      fmt::format("there is no command \"{}\"; {}", word,
                  meant.empty() ? fmt::format("there are {}", fmt::join(commands_of(group), ", "))
                                : fmt::format("did you mean `{}`?", fmt::join(meant, "` or `"))));
}

Error unknown_option(const CommandHelp& command, const std::string& name) {
  Words names;
  for (const OptionHelp& option : command.options)
    if (!option.hidden) names.push_back(option.names.back());
  const auto near = name_meant(name, names);
  return wrong_usage(command, fmt::format("there is no option {}{}", name,
                                          near ? "; did you mean " + *near + "?" : ""));
}

// The words behind the name of a command.
class CommandWords {
 public:
  CommandWords(const CommandHelp& command, Words words)
      : command_(command), words_(std::move(words)) {}

  Result<Words> complete() {
    TRY(scan());
    if (values_.contains("--help") || option_named(command_, "--profile") == nullptr) return words_;
    const auto named = values_.find("--profile");
    ASSIGN_OR_RETURN(const Profile profile, named == values_.end() ? profile_of_environment()
                                                                   : read_profile(named->second));
    TRY(add_address(profile.journal));
    add_default("--tls-certificate", profile.tls.certificate);
    add_default("--tls-key", profile.tls.key);
    add_default("--tls-authorities", profile.tls.authorities);
    return words_;
  }

 private:
  Result<void> scan() {
    bool only_arguments = false;
    for (std::size_t i = 0; i < words_.size(); ++i) {
      if (only_arguments || !is_option_word(words_[i]))
        arguments_.push_back(i);
      else if (words_[i] == "--")
        only_arguments = true;
      else
        TRY(scan_option(i));
    }
    return ok();
  }

  // Takes --name, --name=value or -abc. Moves `i` to the value when that is the next word.
  Result<void> scan_option(std::size_t& i) {
    for (std::string rest = words_[i]; rest != "-";) {
      const bool is_long = rest.starts_with("--");
      const std::string name = rest.substr(0, is_long ? rest.find('=') : 2);
      const OptionHelp* option = option_named(command_, name);
      if (option == nullptr) return fail(unknown_option(command_, name));
      std::string& value = values_[option->names.back()];
      value = rest.substr(std::min(rest.size(), name.size() + (is_long ? 1 : 0)));
      if (!option->value.empty() && value.empty()) {
        if (++i == words_.size())
          return fail(wrong_usage(command_, fmt::format("{} needs a value", name)));
        value = words_[i];
      }
      if (is_long || !option->value.empty()) break;
      rest = "-" + value;
    }
    return ok();
  }

  Result<void> add_address(const std::string& of_profile) {
    const OptionHelp* address = address_argument(command_);
    if (address == nullptr) return ok();
    std::size_t place = 0;
    std::size_t needed = 0;
    bool more_may_follow = false;
    for (const OptionHelp& argument : command_.arguments) {
      if (&argument == address) place = needed;
      if (&argument == address || argument.required) needed += argument.words_min;
      if (&argument > address && (argument.repeats || !argument.required)) more_may_follow = true;
    }
    const auto flag = values_.find("--journal");
    const std::string& name = address->names.front();
    if (flag != values_.end() && flag->second.empty())
      return fail(wrong_usage(command_, "--journal needs a value"));
    // Where the number of arguments is open, the first one may be the address or one of the others.
    // It never replaces --journal. It replaces a default when it begins as an address does.
    const bool given = arguments_.size() >= needed &&
                       (!more_may_follow ||
                        (flag == values_.end() && begins_as_address(words_[arguments_[place]])));
    if (given && flag != values_.end())
      return fail(wrong_usage(command_, "name the journal once: as " + name + " or by --journal"));
    if (given || arguments_.size() < place) return ok();
    const std::string& journal = flag == values_.end() ? of_profile : flag->second;
    if (!journal.empty()) {
      const std::size_t at = place == 0 ? 0 : arguments_[place - 1] + 1;
      words_.insert(words_.begin() + static_cast<std::ptrdiff_t>(at), journal);
    } else if (address->required && arguments_.size() == place) {
      return fail(wrong_usage(command_,
                              name + " is required; or use --journal, --profile or VARVE_JOURNAL"));
    }
    return ok();
  }

  void add_default(const std::string& name, const std::string& value) {
    if (!value.empty() && !values_.contains(name) && option_named(command_, name) != nullptr)
      words_.insert(words_.begin(), name + "=" + value);
  }

  const CommandHelp& command_;
  Words words_;
  std::vector<std::size_t> arguments_;         // where they stand in words_
  std::map<std::string, std::string> values_;  // of the options, by their last name
};

}  // namespace

const OptionHelp* address_argument(const CommandHelp& command) {
  for (const OptionHelp& argument : command.arguments)
    if (argument.names.front() == "JOURNAL") return &argument;
  return nullptr;
}

bool takes_next_word(const std::string& word) {
  return word != "--json" && std::ranges::count(kSharedOptions, word) > 0;
}

Result<Words> complete_words(const CommandHelp& program, Words words) {
  const CommandHelp* command = &program;
  Words path;
  Words rest;
  bool asks_for_help = false;
  auto next = words.begin();
  while (next != words.end() && !command->commands.empty()) {
    const std::string word = *next++;
    const std::string name = word.substr(0, word.find('='));
    const auto below = std::ranges::find(command->commands, word, &CommandHelp::name);
    if (below != command->commands.end()) {
      command = &*below;
      path.push_back(word);
    } else if (word == "help" || word == "--help" || word == "-h") {
      asks_for_help = true;
    } else if (std::ranges::count(kSharedOptions, name) > 0) {
      rest.push_back(word);
      if (takes_next_word(word) && next != words.end()) rest.push_back(*next++);
    } else if (option_named(*command, name) != nullptr) {
      return words;  // --version
    } else {
      return fail(is_option_word(word) ? unknown_option(*command, name)
                                       : unknown_command(*command, word));
    }
  }
  if (asks_for_help) {
    path.emplace_back("--help");
    return path;
  }
  if (!command->commands.empty())
    return fail(wrong_usage(
        *command, fmt::format("name a command: {}", fmt::join(commands_of(*command), ", "))));
  rest.insert(rest.end(), next, words.end());
  ASSIGN_OR_RETURN(rest, CommandWords(*command, std::move(rest)).complete());
  path.insert(path.end(), rest.begin(), rest.end());
  return path;
}

}  // namespace varve
