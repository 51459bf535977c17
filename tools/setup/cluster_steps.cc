#include "tools/setup/cluster_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/path.h"
#include "base/shell_word.h"
#include "base/text/utf8.h"

namespace varve {
namespace {

// ssh takes a command as one argument, and Linux limits an argument to 128 KiB. A name loses its
// old permissions and gets its new ones in the same piece. The first piece has hosts and domains.
std::vector<PeerChange> pieces_of(const PeerChange& change) {
  constexpr std::size_t kRemovalBytesMax = 24U << 10;  // a name may come three more times
  std::vector<PeerChange> pieces{{.hosts = change.hosts}};
  std::map<std::string, std::size_t> piece_of;
  std::size_t bytes = 0;
  for (const std::string& name : change.removed) {
    if (bytes > kRemovalBytesMax) {
      pieces.emplace_back();
      bytes = 0;
    }
    bytes += sizeof(" --remove ") + name.size();
    piece_of[name] = pieces.size() - 1;
    pieces.back().removed.push_back(name);
  }
  for (const std::string& name : change.readers) pieces[piece_of[name]].readers.push_back(name);
  for (const std::string& name : change.writers) pieces[piece_of[name]].writers.push_back(name);
  for (const std::string& name : change.log_readers)
    pieces[piece_of[name]].log_readers.push_back(name);
  return pieces;
}

std::string edit_command(const PeerChange& change) {
  std::string command = fmt::format("sudo varve cluster edit --config /etc/varve/{}", kConfigFile);
  for (const std::string& name : change.removed) command += " --remove " + shell_word(name);
  for (const HostPort& host : change.hosts)
    command += " --host " + shell_word(fmt::format("{}:{}", host.host, host.port));
  for (const std::string& name : change.readers) command += " --reader " + shell_word(name);
  for (const std::string& name : change.writers) command += " --writer " + shell_word(name);
  for (const std::string& name : change.log_readers) command += " --log-reader " + shell_word(name);
  return command;
}

class StepList {
 public:
  StepList(const ClusterOrder& order, const ClusterFiles& files) : order_(order), files_(files) {}

  NextSteps take() {
    name_other_changed_files();
    return std::move(steps_);
  }
  void run(std::string line) { steps_.push_back(std::move(line)); }
  void say(const std::string& text) { run("# " + escaped(text)); }

  std::string path(const Path& below) {
    return shell_word(named_.insert(normal_path(order_.directory / below)).first->string());
  }
  std::string program() const {
    return shell_word(order_.program.empty() ? "journalnode" : order_.program);
  }

  // Without an input ssh would read the following steps.
  void on_host(const HostPort& host, const std::string& command,
               const std::string& input = "/dev/null") {
    const bool has_only_single_quotes =
        command.find('\'') != command.npos && command.find_first_of("\"$`\\!") == command.npos;
    run(fmt::format("ssh {} {} <{}", shell_word(host.host),
                    has_only_single_quotes ? '"' + command + '"' : shell_word(command), input));
  }

  void use_profile() {
    const Path home = absolute_path(order_.directory).value_or(order_.directory);
    say("Give `varve` the address and the operator's certificate:");
    run("export VARVE_PROFILE=" + shell_word(normal_path(home / "profile.toml").string()));
  }

  void start_hosts() {
    if (order_.program.empty()) {
      say("If your program shall run the nodes, by a Service, start it in place of "
          "journalnode.");
      say("If it runs beside journalnode, set `node = false` in [replica] of its file.");
    }
    say(files_.hosts.front().is_loopback()
            ? "Start the nodes:"
            : "Install the package varve on each new host. Then start the nodes:");
    for (const HostPort& host : files_.hosts) {
      if (host.is_loopback()) {
        run(fmt::format("{} {}{} &", program(), order_.program.empty() ? "--config " : "",
                        path(host.host + "/" + kConfigFile)));
        continue;
      }
      // No key lies in another place on the way, and no file is overwritten.
      run(fmt::format(
          "tar -C {} -c --owner=varve --group=varve {} node.pem node.key authorities.pem | ssh {} "
          "{}",
          path(host.host), kConfigFile, shell_word(host.host),
          shell_word("sudo tar -C /etc/varve -xk && sudo systemctl enable --now " + program())));
    }
  }

  // The copy of the old file gives the new one its owner, its group and its mode.
  void replace_on_hosts(const std::string& file) { replace_on(files_.hosts, file); }
  void replace_on(const std::vector<HostPort>& hosts, const std::string& file) {
    for (const HostPort& host : hosts)
      if (!host.is_loopback())
        on_host(host,
                fmt::format("sudo sh -ec 'cd /etc/varve; cp -p {0} {0}.new; cat >{0}.new; test -s "
                            "{0}.new; sync {0}.new; mv {0}.new {0}'",
                            file),
                path(host.host + "/" + file));
  }

  void hand_to_clients(const std::string& file) {
    for (const std::string& name : files_.clients)
      say(fmt::format("Before you continue, copy {} to where {} runs.", path(Path(name) / file),
                      name));
  }

  void hand_out_authorities() {
    replace_on_hosts(kAuthoritiesFile);
    hand_to_clients(kAuthoritiesFile);
    hand_to_clients(kCaFile);
  }

  void hand_out_certificates() {
    if (files_.has_new_keys) replace_on_hosts("node.key");
    replace_on_hosts("node.pem");
    if (files_.has_new_keys) hand_to_clients("client.key");
    hand_to_clients("client.pem");
  }

  void hand_out_revocations() {
    if (!std::ranges::all_of(files_.others, &HostPort::is_loopback))
      say("Give each host the revocation list. If one is down, continue, and repeat its step "
          "later:");
    replace_on(files_.others, kAuthoritiesFile);
    if (!files_.hosts.empty())
      say(fmt::format("Copy {} to each client too, so that it refuses a server with an old key.",
                      path(kAuthoritiesFile)));
  }

  // A host's file may have settings that its copy in the folder lacks, so it is changed in place.
  void edit_on_hosts() {
    if (std::ranges::all_of(files_.others, &HostPort::is_loopback)) return;
    say("Change the lists of names on the hosts:");
    for (const PeerChange& piece : pieces_of(files_.change))
      for (const HostPort& host : files_.others) on_host(host, edit_command(piece));
  }

  void wait_for_names() {
    say("Nodes and services follow their files within 5 seconds, and need no restart.");
    say("A replica that does not start from such a file needs the same change in");
    say("ReplicaOptions::writers and readers, or in set_names().");
    run("sleep 5");
  }

  void wait_for_certificates() {
    say("Running processes take new files within 5 seconds.");
    run("sleep 6");
  }

  void next_stage(const char* stage) {
    const bool is_usual = order_.valid_for == ClusterOrder().valid_for;
    run(fmt::format("varve cluster change-ca --dir {} --stage {}{} >/dev/null", path(""), stage,
                    is_usual ? "" : fmt::format(" --valid-for {}", order_.valid_for.count())));
  }

 private:
  // A fleet has thousands of files of one name, so the line counts most of them.
  void name_other_changed_files() {
    constexpr std::size_t kNamedMax = 8;
    std::map<std::string, std::vector<std::string>> by_name;
    for (const Path& file : files_.replaced)
      if (!named_.contains(file))
        by_name[file.filename().string()].push_back(shell_word(file.string()));
    if (!by_name.empty())
      say("These files have changed too. Renew any other copy that you have made:");
    for (const auto& [name, files] : by_name) {
      const auto shown = std::span(files).first(std::min(files.size(), kNamedMax));
      const std::size_t more = files.size() - shown.size();
      say(fmt::format("  {}{}", fmt::join(shown, " "),
                      more == 0 ? "" : fmt::format(", and {} in {} more folders", name, more)));
    }
  }

  std::set<Path> named_;  // by the steps so far
  const ClusterOrder& order_;
  const ClusterFiles& files_;
  NextSteps steps_;
};

}  // namespace

NextSteps steps_after_init(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  if (!order.arbiter.empty())
    steps.say(
        "Give each program the arbiter's credentials, such as VARVE_ZK_AUTH: operating/stores.md");
  steps.start_hosts();
  steps.use_profile();
  steps.say("Make the journal, and check the cluster:");
  steps.run("varve journal format --timeout 1m");
  if (!order.program.empty()) steps.run("varve ha wait-active --timeout 1m");
  steps.run("varve doctor");
  if (const unsigned port = api_port_of(files.hosts.front(), files.hosts); port != 0) {
    steps.say("While your program runs, this shows its HTTP interface:");
    steps.say(fmt::format("  curl --cacert {} --cert {} --key {} https://{}:{}/v1/openapi.json",
                          steps.path(kAuthoritiesFile), steps.path("operator.pem"),
                          steps.path("operator.key"), files.hosts.front().host, port));
  }
  steps.say("Keep authority.key secret: it can make certificates with all permissions.");
  return steps.take();
}

NextSteps steps_after_add(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  if (files.has_new_keys) steps.hand_out_revocations();
  steps.edit_on_hosts();
  steps.start_hosts();
  steps.wait_for_names();
  steps.use_profile();
  steps.say("Make the nodes members, while a replica leads:");
  for (const HostPort& host : files.hosts)
    steps.run(fmt::format("varve journal add {}:{}", host.host, host.port));
  steps.run("varve doctor");
  return steps.take();
}

NextSteps steps_after_client(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  if (!files.change.log_readers.empty())
    steps.say(some_names(files.change.log_readers) + " can read the whole log and the images.");
  steps.edit_on_hosts();
  if (!files.others.empty()) steps.wait_for_names();
  if (order.domain) {
    steps.say("Give each client the folder with its name. Its profile works from any place:");
    steps.run("varve ha wait-active --profile " +
              steps.path(files.clients.at(0) + "/profile.toml"));
    return steps.take();
  }
  for (const std::string& name : files.clients) {
    steps.say(fmt::format("Give {} the folder {}. Its profile works from any place:", name,
                          steps.path(name)));
    steps.run("varve journal status --profile " + steps.path(name + "/profile.toml"));
  }
  return steps.take();
}

NextSteps steps_after_remove(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  steps.use_profile();
  if (!files.hosts.empty()) steps.say("Remove the members, while a replica leads:");
  for (const HostPort& host : files.hosts)
    steps.run("varve journal remove " + shell_word(fmt::format("{}:{}", host.host, host.port)));
  for (const HostPort& host : files.hosts) {
    steps.say(fmt::format("Stop the node and the replica of {}, if they still run.", host.host));
    if (!host.is_loopback()) steps.on_host(host, "sudo systemctl disable --now " + steps.program());
  }
  if (files.revokes_later) {
    steps.say("The majority needs these hosts no more, so revoke their keys now:");
    for (const HostPort& host : files.hosts)
      steps.run(fmt::format("varve cluster remove --dir {} {} >/dev/null", steps.path(""),
                            shell_word(host.host)));
  }
  steps.hand_out_revocations();
  steps.edit_on_hosts();
  steps.wait_for_names();
  steps.run("varve doctor");
  return steps.take();
}

NextSteps steps_after_renew(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  steps.hand_out_certificates();
  steps.wait_for_certificates();
  steps.use_profile();
  steps.run("varve doctor");
  return steps.take();
}

// A host shows its new certificate before the others refuse its old one, so it is out only briefly.
NextSteps steps_after_revoke(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  steps.hand_out_certificates();
  if (!std::ranges::all_of(files.hosts, &HostPort::is_loopback)) steps.wait_for_certificates();
  steps.hand_out_revocations();
  steps.wait_for_certificates();
  steps.use_profile();
  steps.say("The doctor names each host that still accepts a revoked key:");
  steps.run("varve doctor");
  return steps.take();
}

NextSteps steps_after_stage(const ClusterOrder& order, const ClusterFiles& files) {
  StepList steps(order, files);
  steps.say("Stop at a step that fails, repair the cause, and continue from there.");
  steps.use_profile();
  if (order.stage == AuthorityStage::kTrust) {
    steps.say("Stage 1: all trust the old and the new CA.");
    steps.hand_out_authorities();
    steps.wait_for_certificates();
    steps.next_stage("sign");
  }
  if (order.stage != AuthorityStage::kFinish) {
    steps.say("Stage 2: all show certificates of the new CA.");
    steps.hand_out_certificates();
    steps.wait_for_certificates();
    steps.next_stage("finish");
  }
  steps.say(
      "Stage 3: the old CA is no longer trusted. The doctor finds a host that still needs it.");
  if (!std::ranges::all_of(files.hosts, &HostPort::is_loopback)) steps.run("varve doctor");
  steps.hand_out_authorities();
  steps.wait_for_certificates();
  steps.run("varve doctor");
  return steps.take();
}

}  // namespace varve
