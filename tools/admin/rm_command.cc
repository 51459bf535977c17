#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "tools/admin/commands.h"
#include "tools/console/exit_status.h"

namespace varve {
namespace {

struct JarCall {
  std::string classpath;
  std::string journal;
  std::vector<std::string> settings;
  std::vector<std::string> other_store;  // the option and its value
  std::vector<std::string> options;
};

std::string program_below(const char* home_variable, const char* name) {
  const char* home = std::getenv(home_variable);
  return home == nullptr || *home == '\0' ? name : fmt::format("{}/bin/{}", home, name);
}

int run_jar(const std::string& verb, const JarCall& call) {
  if (call.other_store.size() != 2) {
    fmt::print(stderr, "varve: name one store of Hadoop (see varve rm {} --help)\n", verb);
    return kExitUsage;
  }
  std::vector<std::string> words{program_below("HADOOP_HOME", "yarn")};
  if (!call.classpath.empty()) words = {program_below("JAVA_HOME", "java"), "-cp", call.classpath};
  words.emplace_back("varve.hadoop.Tool");
  for (const std::string& setting : call.settings) words.push_back(fmt::format("-D{}", setting));
  if (!call.journal.empty())
    words.push_back(fmt::format("-Dyarn.resourcemanager.varve.journal={}", call.journal));
  words.insert(words.end(), {verb, call.other_store[0], call.other_store[1]});
  words.insert(words.end(), call.options.begin(), call.options.end());

  std::vector<char*> arguments(words.size() + 1, nullptr);
  for (std::size_t i = 0; i < words.size(); i++) arguments[i] = words[i].data();
  ::execvp(arguments[0], arguments.data());
  fmt::print(stderr, "varve: starting {}: {}; set {}\n", words[0], std::strerror(errno),
             call.classpath.empty() ? "HADOOP_HOME, or use --classpath" : "JAVA_HOME");
  return kExitFailed;
}

void add_jar_options(CLI::App& command, const char* direction, Command& chosen) {
  const auto call = std::make_shared<JarCall>();
  const auto add_store = [&](const char* kind, const char* value, const char* description) {
    const std::string option = fmt::format("--{}-{}", direction, kind);
    const auto take = [call, option](const std::string& place) {
      call->other_store.insert(call->other_store.end(), {option, place});
    };
    command.add_option_function<std::string>(option, take, description)->type_name(value);
  };
  add_store("zookeeper", "HOST:PORT,...", "ZKRMStateStore on these servers");
  add_store("leveldb", "DIRECTORY", "LeveldbRMStateStore in this directory");
  add_store("fs", "URI", "FileSystemRMStateStore at this address");
  command.add_option("--journal", call->journal, "the journal (default: that of yarn-site.xml)")
      ->type_name("JOURNAL");
  const auto pass_flag = [&](const char* flag, const char* description) {
    command.add_flag_callback(
        flag, [call, flag] { call->options.emplace_back(flag); }, description);
  };
  pass_flag("--dry-run", "make all checks, and say what the move would do");
  pass_flag("--undo", "open the source of that move again, and close its target");
  pass_flag("--replace", "delete the state that the target has already");
  pass_flag("--discard-newer", "the same, also if that state is the newer one");
  pass_flag("--allow-missing", "continue although live applications would miss a queue or a label");
  const auto take_queues = [call](const std::string& store) {
    call->options.insert(call->options.end(), {"--queues", store});
  };
  command
      .add_option_function<std::string>(
          "--queues", take_queues, "Hadoop's store of mutable queues: zk, leveldb, a URI, or none")
      ->type_name("STORE");
  command.add_option("-D,--set", call->settings, "override a key of yarn-site.xml")
      ->type_name("KEY=VALUE");
  command
      .add_option("--classpath", call->classpath,
                  "run java with this class path, instead of Hadoop's command yarn")
      ->type_name("JARS");
  command.callback([&chosen, call, verb = command.get_name()] {
    chosen = [call, verb] { return run_jar(verb, *call); };
  });
}

}  // namespace

void add_rm_commands(CLI::App& app, Command& chosen) {
  CLI::App& group =
      *app.add_subcommand("rm", "Move the state of YARN's ResourceManager in and out");
  group.require_subcommand(1);
  group.footer(
      "First stop all ResourceManagers. Hadoop needs varve-hadoop.jar: see operating/hadoop.md.");
  add_jar_options(
      *group.add_subcommand("import", "Copy the state from a store of Hadoop, and read it back"),
      "from", chosen);
  add_jar_options(
      *group.add_subcommand("export", "Copy the state to a store of Hadoop, and read it back"),
      "to", chosen);
}

}  // namespace varve
