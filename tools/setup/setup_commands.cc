#include "tools/setup/setup_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <ctime>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "tools/console/count_text.h"
#include "tools/console/exit_status.h"
#include "tools/setup/cluster_folder.h"

namespace varve {
namespace {

// Lines for a shell. Those that begin with '#' explain the next ones.
using NextSteps = std::vector<std::string>;

std::string shell_word(const std::filesystem::path& path) {
  std::string text = path.lexically_normal();
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '-' || c == '_';
  };
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

// Copies files of the host's folder to its /etc/varve. No key lies in another place on the way.
std::string copy_to_host(const std::filesystem::path& home, const HostPort& host, const char* files,
                         const char* then) {
  return fmt::format(
      "tar -C {} -c --owner=varve --group=varve {} | ssh {} 'sudo tar -C /etc/varve -x{}'",
      shell_word(home / host.host), files, host.host, then);
}

NextSteps steps_to_start(const std::filesystem::path& home, const ClusterFiles& files) {
  const bool local = files.hosts.front().is_loopback();
  NextSteps steps{local ? "# Start the nodes:"
                        : "# Install the package varve on each host. Then start the nodes:"};
  for (const HostPort& host : files.hosts)
    steps.push_back(local ? fmt::format("journalnode --config {} &",
                                        shell_word(home / host.host / "journalnode.toml"))
                          : copy_to_host(home, host,
                                         "journalnode.toml node.pem node.key authorities.pem",
                                         "k && sudo systemctl enable --now journalnode"));
  std::error_code unknown;
  steps.emplace_back("# Give `varve` the address and the operator's certificate:");
  steps.push_back("export VARVE_PROFILE=" +
                  shell_word(std::filesystem::absolute(home / "profile.toml", unknown)));
  return steps;
}

NextSteps steps_after_init(const std::filesystem::path& home, const ClusterFiles& files) {
  NextSteps steps = steps_to_start(home, files);
  steps.insert(
      steps.end(),
      {"# Make the journal, and check the cluster:", "varve journal format --timeout 1m",
       "varve doctor", "# Keep authority.key secret: it can make certificates with all rights."});
  return steps;
}

NextSteps steps_after_add(const std::filesystem::path& home, const ClusterFiles& files) {
  NextSteps steps = steps_to_start(home, files);
  steps.emplace_back("# Make the nodes members, while a replica leads:");
  for (const HostPort& host : files.hosts)
    steps.push_back(fmt::format("varve journal add {}:{}", host.host, host.port));
  steps.insert(steps.end(),
               {"# For a replica on a new host: add its name to `writers` and `readers` of the",
                "# older nodes, and restart them one after the other."});
  return steps;
}

NextSteps steps_after_renew(const std::filesystem::path& home, const ClusterFiles& files) {
  NextSteps steps{"# Running processes take a new certificate within 5 seconds."};
  for (const HostPort& host : files.hosts)
    if (!host.is_loopback()) steps.push_back(copy_to_host(home, host, "node.pem", ""));
  steps.emplace_back("varve doctor");
  return steps;
}

void print_cluster_json(TextSink& out, const ClusterFiles& files, const NextSteps& steps) {
  JsonWriter json(out);
  const auto list = [&json](const char* key, const std::vector<std::string>& texts) {
    json.key(key);
    json.begin_array();
    for (const std::string& text : texts) json.text(text);
    json.end_array();
  };
  json.begin_object();
  json.field("journal", files.journal);
  json.field("certificates_end_s", static_cast<std::uint64_t>(files.end_s));
  list("written", files.written);
  list("warnings", files.warnings);
  list("next", steps);
  json.end_object();
  json.end_line();
}

struct ClusterCommand {
  Result<ClusterFiles> (*work)(const ClusterOrder&);
  NextSteps (*steps_after)(const std::filesystem::path&, const ClusterFiles&);
  ClusterOrder order;
  bool json = false;

  int run() {
    StandardOutput out(STDOUT_FILENO);
    StandardOutput problems(STDERR_FILENO);
    order.now_s = std::time(nullptr);
    const Result<ClusterFiles> files = work(order);
    if (!files) {
      problems.write(fmt::format("varve: {}\n", escaped(files.error().text())));
      return files.error().code() == ErrorCode::kInvalidArgument ? kExitUsage : kExitFailed;
    }
    const NextSteps steps = steps_after(order.directory, *files);
    if (json) {
      print_cluster_json(out, *files, steps);
    } else {
      for (const std::string& warning : files->warnings)
        problems.write(fmt::format("varve: warning: {}\n", escaped(warning)));
      const std::string end = to_utc(static_cast<std::uint64_t>(files->end_s) * 1'000'000);
      out.write(fmt::format("# Wrote {} in {}. The certificates end on {}.\n# The journal: {}\n",
                            count_text(files->written.size(), "file"), escaped(order.directory),
                            end.substr(0, end.find('T')), escaped(files->journal)));
      for (const std::string& step : steps) out.write(step + "\n");
    }
    return out.finish() ? kExitFine : kExitFailed;
  }
};

// The parser keeps the order alive.
ClusterOrder& add_cluster_options(CLI::App& command, const ClusterCommand& kind, Command& chosen) {
  const auto call = std::make_shared<ClusterCommand>(kind);
  command.add_option("--dir", call->order.directory, "the directory of the cluster's files")
      ->capture_default_str()
      ->check([](const std::string& path) { return path.empty() ? "expected a path" : ""; })
      ->type_name("DIR");
  command
      .add_option_function<std::uint32_t>(
          "--valid-for",
          [call](std::uint32_t seconds) { call->order.valid_for = std::chrono::seconds(seconds); },
          "the life of the new certificates; default: 365d")
      ->check(CLI::PositiveNumber.description(""))
      ->type_name("SECONDS");
  command.add_flag("--json", call->json, "print one JSON object");
  command.final_callback([call, &chosen] { chosen = [call] { return call->run(); }; });
  return call->order;
}

}  // namespace

void add_cluster_commands(CLI::App& app, Command& chosen) {
  CLI::App& group = *app.add_subcommand(
      "cluster", "Set up journal nodes with TLS: certificates, configurations and a profile");
  group.require_subcommand(1);
  constexpr char kHosts[] = "a DNS name, or NAME:PORT; on this machine: a.localhost and so on";

  CLI::App& init = *group.add_subcommand(
      "init", "Write an authority, the files of each host and a profile; print the next steps");
  ClusterOrder& first = add_cluster_options(init, {init_cluster, steps_after_init}, chosen);
  init.add_option("HOST", first.hosts, kHosts)->required()->type_name("");
  init.add_option("--name", first.journal_name, "the journal's name")
      ->capture_default_str()
      ->type_name("NAME");

  CLI::App& add = *group.add_subcommand("add", "Write the files of a further host");
  ClusterOrder& further = add_cluster_options(add, {add_cluster_hosts, steps_after_add}, chosen);
  add.add_option("HOST", further.hosts, kHosts)->required()->type_name("");

  CLI::App& renew =
      *group.add_subcommand("renew", "Make new certificates for the old keys; keep the old ones");
  ClusterOrder& again = add_cluster_options(renew, {renew_certificates, steps_after_renew}, chosen);
  renew.add_option("HOST", again.hosts, "a host, or operator; default: all")->type_name("");
}

}  // namespace varve
