#include "tools/journalnode/command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <deque>

#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/printable.h"
#include "library/config/config_file.h"
#include "library/config/config_rules.h"
#include "tools/console/completion.h"
#include "tools/console/man_page.h"
#include "tools/console/parser_help.h"

namespace varve {

namespace {

constexpr char kFooter[] = R"(
Each flag with a unit in brackets is also a key of the configuration file:
--log-mark-delay-ms 500 is mark_delay_ms = 500 in [log], and the variable
VARVE_CONFIG_LOG_MARK_DELAY_MS. A flag overrides a variable, which overrides the file.
Sizes and times may have a unit of their own: 64MiB, 2s, 7d.
Exit status: 0 success, 1 a failure, 2 wrong usage.
Example:
  journalnode --dir /var/lib/varve --listen 127.0.0.1:8485)";

struct DefaultText {
  std::string operator()(const std::string& text) const { return text; }
  std::string operator()(std::int64_t number) const { return std::to_string(number); }
  std::string operator()(bool flag) const { return flag ? "true" : "false"; }
  std::string operator()(const auto& /*none*/) const { return ""; }
};

std::string described(const OptionRow& option) {
  const std::string value =
      std::visit(DefaultText(), option.fields.front().get(defaults_of_a_file()));
  return fmt::format("{} ({}{})", option.meaning, option.expected(),
                     value.empty() ? "" : "; default " + value);
}

// --help groups the flags by the sections of the file.
std::string group_of(const OptionRow& option) {
  const std::size_t dot = option.key.find('.');
  return dot == std::string::npos ? "Options" : fmt::format("[{}]", option.key.substr(0, dot));
}

ConfigValue value_of(const OptionRow& option, const std::vector<std::string>& words) {
  if (option.kind == OptionRow::Kind::kList) return words;
  const std::string text = words.empty() ? "" : words.back();
  if (option.kind == OptionRow::Kind::kFlag && text.empty()) return true;
  return option.parse(text);
}

// The flags of one command line.
// Owns: the values of the flags; CLI11 writes them there.
class Flags {
 public:
  explicit Flags(const std::string& version)
      : app_("A journal node: keeps copies of edit logs for writers and readers on other machines.",
             "journalnode"),
        version_(version) {
    app_.set_version_flag("--version", "journalnode " + version);
    app_.allow_extras();
    app_.add_option("--config", config_, "The configuration file")->type_name("FILE");
    app_.add_flag("--check", check_, "Check the configuration, print the result, and exit");
    app_.add_flag("--manual", manual_, "Print the man page");
    app_.add_option("--completion", shell_, "Print the completion for a shell")
        ->check(CLI::IsMember(completed_shells()));
    for (const OptionRow& row : option_table())
      if (!row.flag().empty()) add(row);
    app_.footer(kFooter + 1);
  }

  // Returns the text that a flag such as --help asks for, else an empty text.
  Result<std::string> parse(std::vector<std::string> arguments) {
    std::reverse(arguments.begin(), arguments.end());  // CLI11 expects the last one first
    try {
      app_.parse(std::move(arguments));
    } catch (const CLI::CallForHelp&) {
      return app_.help();
    } catch (const CLI::CallForVersion& version) {
      return std::string(version.what()) + "\n";
    } catch (const CLI::ParseError& wrong) {
      return fail(ErrorCode::kInvalidArgument, printable(wrong.what()));
    }
    if (!app_.remaining().empty()) return fail(unknown(app_.remaining().front()));
    if (manual_) return man_page(help_of(app_), version_);
    return shell_.empty() ? std::string() : completion_script(help_of(app_), shell_);
  }

  const std::string& config() const { return config_; }
  bool check() const { return check_; }
  std::vector<Setting> settings() const {
    std::vector<Setting> settings;
    for (const Given& given : given_)
      if (given.option->count() > 0)
        settings.push_back({given.row, value_of(*given.row, given.words), given.row->flag()});
    return settings;
  }

 private:
  struct Given {
    const OptionRow* row;
    std::vector<std::string> words;
    CLI::Option* option = nullptr;
  };

  void add(const OptionRow& row) {
    Given& given = given_.emplace_back(Given{&row, {}});
    given.option = app_.add_option(row.flag(), given.words, described(row));
    given.option->type_name("")
        ->option_text(fmt::format("({})", row.range.unit))
        ->group(group_of(row));
    const bool is_list = row.kind == OptionRow::Kind::kList;
    if (is_list)
      given.option->delimiter(',')->expected(1)->multi_option_policy(
          CLI::MultiOptionPolicy::TakeAll);
    if (!is_list) given.option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    if (row.kind == OptionRow::Kind::kFlag) given.option->expected(0, 1);
    given.option->allow_extra_args(false);  // a flag takes one word; a further one is an error
  }

  Error unknown(const std::string& word) const {
    if (!word.starts_with("-"))
      return {ErrorCode::kInvalidArgument, fmt::format("expected a flag, found {}", quoted(word))};
    std::vector<std::string> flags;
    for (const CLI::Option* option : app_.get_options()) flags.push_back(option->get_name());
    return {ErrorCode::kInvalidArgument,
            fmt::format("unknown flag {}; the nearest known is {}", quoted(word),
                        nearest_word(word.substr(0, word.find('=')), flags))};
  }

  CLI::App app_;
  const std::string version_;
  std::string config_;
  std::string shell_;
  bool manual_ = false;
  bool check_ = false;
  std::deque<Given> given_;  // a deque, because CLI11 keeps pointers to the elements
};

}  // namespace

Result<Invocation> read_command_line(const std::vector<std::string>& arguments,
                                     const std::string& version,
                                     const std::vector<std::string>& environment) {
  Flags flags(version);
  Invocation invocation;
  ASSIGN_OR_RETURN(invocation.print, flags.parse(arguments));
  if (!invocation.print.empty()) return invocation;
  invocation.check = flags.check();
  invocation.file = flags.config();
  invocation.arguments = arguments;
  ASSIGN_OR_RETURN(std::vector<Setting> settings, read_settings(flags.config(), environment));
  for (Setting& setting : flags.settings()) settings.push_back(std::move(setting));
  ASSIGN_OR_RETURN(invocation.config, config_of(settings));
  TRY(check_config(invocation.config, settings));
  return invocation;
}

}  // namespace varve
