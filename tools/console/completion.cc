#include "tools/console/completion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace varve {
namespace {

// Each script first finds the command that the words so far name. In these texts {0} is the
// program, {1} the list of its commands, and {2} what each command offers.
constexpr char kBash[] = R"(_{0}() {{
  local command={0} word words='' options='' typed=${{COMP_WORDS[COMP_CWORD]}}
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case "$command $word" in {1}) command+=" $word" ;; esac
  done
  case "$command:${{COMP_WORDS[COMP_CWORD-1]}}" in
{2}  esac
  [[ $typed != -* ]] || words=$options
  COMPREPLY=($(compgen -W "$words" -- "$typed"))
}}
complete -o default -F _{0} {0}
)";

constexpr char kZsh[] = R"(#compdef {0}
local command={0} word
local -a offers flags
for word in "${{(@)words[2,CURRENT-1]}}"; do
  case "$command $word" in {1}) command+=" $word" ;; esac
done
case "$command:$words[CURRENT-1]" in
{2}esac
[[ $words[CURRENT] != -* ]] || offers=($flags)
if (( $#offers )); then _describe {0} offers; else _files; fi
)";

constexpr char kFish[] = R"(function __{0}_is
  set -l found {0}
  for word in (commandline -opc)[2..]
    contains -- "$found $word" {1}; and set found "$found $word"
  end
  test "$found" = "$argv"
end
{2})";

// In single quotes, in a way that all three shells read alike.
std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text)
    word += c == '\'' || c == '\\' ? fmt::format("'\\{}'", c) : std::string(1, c);
  return word + "'";
}

// A menu has room for the first clause only.
std::string brief(const std::string& description) {
  return description.substr(0, description.find_first_of(";\n"));
}

struct Offer {
  std::string word;
  std::string description;
};
using Offers = std::vector<Offer>;

Offers choices_of(const OptionHelp& option) {
  Offers offers;
  for (const std::string& choice : option.choices) offers.push_back({choice, ""});
  return offers;
}

// What may follow the command, beside options. Nothing: a file.
Offers words_of(const CommandHelp& command) {
  Offers offers = command.arguments.empty() ? Offers() : choices_of(command.arguments.front());
  for (const CommandHelp& child : command.commands)
    offers.push_back({child.name, brief(child.description)});
  return offers;
}

Offers options_of(const CommandHelp& command) {
  Offers offers;
  for (const OptionHelp& option : command.options)
    for (const std::string& name : option.names)
      offers.push_back({name, brief(option.description)});
  return offers;
}

std::string bash_offers(const Offers& words, const Offers& options) {
  const auto list = [](const Offers& offers) {
    std::string text;
    for (const Offer& offer : offers) text += " " + offer.word;
    return shell_word(text);
  };
  return fmt::format("words={} options={}", list(words), list(options));
}

std::string zsh_offers(const Offers& words, const Offers& options) {
  const auto list = [](const Offers& offers) {
    std::string text;
    for (const Offer& offer : offers)
      text += " " + shell_word(offer.word + ":" + offer.description);
    return text;
  };
  return fmt::format("offers=({} ) flags=({} )", list(words), list(options));
}

// The branches of a `case` over "COMMAND:WORD BEFORE".
std::string branches(const CommandHelp& program, decltype(bash_offers)& offers) {
  std::string text;
  for (const CommandHelp* command : program.all()) {
    for (const OptionHelp& option : command->options)
      if (!option.choices.empty())
        text += fmt::format("    '{}:{}') {} ;;\n", command->path, option.names.back(),
                            offers(choices_of(option), {}));
    text += fmt::format("    '{}:'*) {} ;;\n", command->path,
                        offers(words_of(*command), options_of(*command)));
  }
  return text;
}

std::string fish_lines(const CommandHelp& program) {
  std::string text;
  for (const CommandHelp* command : program.all()) {
    const std::string head =
        fmt::format("complete -c {0} -n '__{0}_is {1}'", program.name, command->path);
    for (const Offer& offer : words_of(*command))
      text += fmt::format("{} -f -a {} -d {}\n", head, offer.word, shell_word(offer.description));
    for (const OptionHelp& option : command->options) {
      text += head;
      for (const std::string& name : option.names)
        text += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
      if (!option.value.empty()) text += " -r";
      if (!option.choices.empty())
        text += fmt::format(" -f -a '{}'", fmt::join(option.choices, " "));
      text += fmt::format(" -d {}\n", shell_word(brief(option.description)));
    }
  }
  return text;
}

}  // namespace

std::string completion_script(const CommandHelp& program, std::string_view shell) {
  std::vector<std::string> paths;
  for (const CommandHelp* command : program.all()) paths.push_back(shell_word(command->path));
  if (shell == "bash")
    return fmt::format(kBash, program.name, fmt::join(paths, "|"), branches(program, bash_offers));
  if (shell == "zsh")
    return fmt::format(kZsh, program.name, fmt::join(paths, "|"), branches(program, zsh_offers));
  return fmt::format(kFish, program.name, fmt::join(paths, " "), fish_lines(program));
}

}  // namespace varve
