#include "tools/setup/setup_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/os_error.h"
#include "base/path.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "base/tls/openssl.h"
#include "tools/console/count_text.h"
#include "tools/console/exit_status.h"
#include "tools/setup/cluster_folder.h"
#include "tools/setup/cluster_keys.h"
#include "tools/setup/cluster_peers.h"
#include "tools/setup/cluster_steps.h"
#include "tools/setup/revocation_list.h"
#include "varve/error.h"

namespace varve {
namespace {

// `varve cluster change-ca`.

constexpr char kNewKeysLine[] = "new keys\n";  // before the blocks of authority.change

struct AuthorityChange {
  Authority next;
  std::string old_certificate;
  bool new_keys = false;

  std::string text() const {
    return (new_keys ? kNewKeysLine : "") + next.key + next.certificate + old_certificate;
  }
};

std::unexpected<Error> too_early(const std::string& why, const char* stage) {
  return fail(
      ErrorCode::kRefused,
      fmt::format("{}; first run `varve cluster change-ca --stage {}`, and its steps", why, stage));
}

Result<AuthorityChange> begin_change(ClusterFolder& folder) {
  if (folder.order.stage != AuthorityStage::kTrust)
    return too_early("no change of the CA has begun", "trust");
  AuthorityChange change;
  change.new_keys = folder.order.new_keys;
  ASSIGN_OR_RETURN(change.old_certificate, signing_certificate(folder.authority));
  ASSIGN_OR_RETURN(change.next, make_authority(folder.order.now_s));
  TRY(folder.drafts.file(folder.home / kChangeFile, change.text()));
  return change;
}

Result<AuthorityChange> resume_change(ClusterFolder& folder) {
  const Path path = folder.home / kChangeFile;
  ASSIGN_OR_RETURN(const std::string text, contents_of(path));
  const std::vector<std::string> blocks = pem_blocks(text);
  if (blocks.size() != 3)
    return fail(ErrorCode::kDamaged, path.string() + ": expected a key and two certificates");
  AuthorityChange change{
      {.certificate = blocks[1], .key = blocks[0]}, blocks[2], text.starts_with(kNewKeysLine)};
  if (change.new_keys || !folder.order.new_keys) return change;
  if (folder.authority.key == change.next.key)
    return fail(ErrorCode::kRefused,
                "the new CA has signed the old keys already; finish this change, and begin "
                "another one with --new-keys");
  change.new_keys = true;
  TRY(folder.drafts.replacement(path, change.text()));
  return change;
}

Result<void> trust(ClusterFolder& folder, const AuthorityChange& change) {
  return folder.edit_authorities(
      [&](const std::string& text) { return with_certificate(text, change.next.certificate); });
}

Result<void> sign(ClusterFolder& folder, const AuthorityChange& change) {
  std::set<std::string> seen;  // most files are equal
  for (const std::string& name : folder.all_names()) {
    const Path path = folder.folder_of(name) / kAuthoritiesFile;
    ASSIGN_OR_RETURN(const std::string text, contents_of(path));
    if (seen.insert(text).second && with_certificate(text, change.next.certificate) != text)
      return too_early(path.string() + " lacks the new CA", "trust");
  }
  if (std::exchange(folder.authority.key, change.next.key) != change.next.key)
    TRY(folder.drafts.replacement(folder.home / kAuthorityKeyFile, folder.authority.key,
                                  Drafts::Old::kKept));
  for (const std::string& name : folder.all_names()) {
    // A repeated stage keeps the new keys, which the hosts may have already.
    const std::string certificate = contents_of(folder.file_of(name, ".pem")).value_or("");
    const bool needs_key = change.new_keys && !is_signed_by(certificate, change.next.certificate);
    TRY(needs_key ? replace_key(folder, name) : renew_certificate(folder, name));
  }
  return ok();
}

Result<void> drop_old_authority(ClusterFolder& folder, const AuthorityChange& change) {
  for (const std::string& name : folder.all_names()) {
    ASSIGN_OR_RETURN(const std::string certificate, contents_of(folder.file_of(name, ".pem")));
    if (!is_signed_by(certificate, change.next.certificate))
      return too_early("the new CA has not signed " + folder.file_of(name, ".pem").string(),
                       "sign");
  }
  return folder.edit_authorities([&](const std::string& text) {
    const std::string rest = with_revocation_list(text, change.old_certificate, "");
    return without_certificate(with_certificate(rest, change.next.certificate),
                               change.old_certificate);
  });
}

// One stage of the change to a new authority. An order of new keys holds for the later stages too.
// kRefused: the stage before it is not done, or it is too late for new keys.
Result<ClusterFiles> change_authority(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(folder.open());
  const Path path = folder.home / kChangeFile;
  ASSIGN_OR_RETURN(const AuthorityChange change,
                   path_exists(path) ? resume_change(folder) : begin_change(folder));
  folder.done.hosts = folder.hosts;
  folder.done.clients.assign(folder.clients.begin(), folder.clients.end());
  folder.done.has_new_keys = change.new_keys;
  if (order.stage == AuthorityStage::kTrust) TRY(trust(folder, change));
  if (order.stage == AuthorityStage::kSign) TRY(sign(folder, change));
  if (order.stage != AuthorityStage::kFinish) return folder.finish();
  TRY(drop_old_authority(folder, change));
  TRY(folder.finish());
  if (::unlink(path.c_str()) != 0) return fail(os_error(errno, "removing " + path.string()));
  TRY(sync_folder_of(path));
  return folder.done;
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

int refuse_cluster_command(const Error& error) {
  StandardOutput problems(STDERR_FILENO);
  problems.write(fmt::format("varve: {}\n", escaped(error.text())));
  return error.code() == ErrorCode::kInvalidArgument ? kExitUsage : kExitFailed;
}

void print_cluster_warnings(const std::vector<std::string>& warnings) {
  StandardOutput problems(STDERR_FILENO);
  for (const std::string& warning : warnings)
    problems.write(fmt::format("varve: warning: {}\n", escaped(warning)));
}

struct ClusterCommand {
  Result<ClusterFiles> (*work)(const ClusterOrder&);
  NextSteps (*steps_after)(const ClusterOrder&, const ClusterFiles&);
  ClusterOrder order;
  bool json = false;

  int run() {
    StandardOutput out(STDOUT_FILENO);
    order.now_s = std::time(nullptr);
    const Result<ClusterFiles> files = work(order);
    if (!files) return refuse_cluster_command(files.error());
    const NextSteps steps = steps_after(order, *files);
    if (json) {
      print_cluster_json(out, *files, steps);
    } else {
      print_cluster_warnings(files->warnings);
      const std::string end = to_utc(static_cast<std::uint64_t>(files->end_s) * 1'000'000);
      out.write(fmt::format(
          "# Wrote {} in {}.{}\n# The journal: {}\n", count_text(files->written.size(), "file"),
          escaped(order.directory),
          files->end_s == 0 ? "" : " The certificates end on " + end.substr(0, end.find('T')) + ".",
          escaped(files->journal)));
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
  command.add_flag("--json", call->json, "print one JSON object");
  command.final_callback([call, &chosen] { chosen = [call] { return call->run(); }; });
  return call->order;
}

void add_valid_for(CLI::App& command, ClusterOrder& order) {
  command
      .add_option_function<std::uint32_t>(
          "--valid-for",
          [&order](std::uint32_t seconds) { order.valid_for = std::chrono::seconds(seconds); },
          "the life of the new certificates; default: 365d")
      ->check(CLI::PositiveNumber.description(""))
      ->type_name("SECONDS");
}

void add_balancer(CLI::App& command, ClusterOrder& order) {
  command
      .add_option("--balancer", order.balancer,
                  "the DNS name of a load balancer, for the certificate of each host")
      ->type_name("NAME");
}

void add_program(CLI::App& command, ClusterOrder& order) {
  command
      .add_option("--program", order.program,
                  "for the steps: your program that runs the node, by a Service, in place of "
                  "journalnode; on other machines the name of its unit")
      ->type_name("NAME");
}

void add_change_ca(CLI::App& group, Command& chosen) {
  CLI::App& command = *group.add_subcommand(
      "change-ca", "Change to a new certificate authority, in three stages, while all runs");
  ClusterOrder& order = add_cluster_options(command, {change_authority, steps_after_stage}, chosen);
  add_valid_for(command, order);
  command
      .add_option_function<std::string>(
          "--stage",
          [&order](const std::string& stage) {
            if (stage == "sign") order.stage = AuthorityStage::kSign;
            if (stage == "finish") order.stage = AuthorityStage::kFinish;
          },
          "trust: both CAs count; sign: the new one signs; finish: the old one is dropped; "
          "default: trust")
      ->check(CLI::IsMember({"trust", "sign", "finish"}).description(""))
      ->type_name("STAGE");
  command.add_flag("--new-keys", order.new_keys,
                   "give each host, each client and the operator a new key too");
}

int run_edit(const ConfigOrder& order, bool as_json) {
  const Result<EditedConfig> edited = edit_config(order);
  if (!edited) return refuse_cluster_command(edited.error());
  print_cluster_warnings(edited->warnings);
  StandardOutput out(STDOUT_FILENO);
  if (as_json) {
    JsonWriter json(out);
    json.begin_object();
    json.field("file", order.file);
    json.field("changed", edited->is_changed);
    json.end_object();
    json.end_line();
  } else {
    out.write(escaped(order.file) + (edited->is_changed ? " is changed\n" : " needs no change\n"));
  }
  return out.finish() ? kExitFine : kExitFailed;
}

void add_edit(CLI::App& group, Command& chosen) {
  CLI::App& command = *group.add_subcommand(
      "edit", "Change the names in one host's configuration; the printed steps call it");
  const auto order = std::make_shared<ConfigOrder>();
  const auto json = std::make_shared<bool>(false);
  command.add_option("--config", order->file, "the configuration")->required()->type_name("FILE");
  const auto list = [&command](const char* name, std::vector<std::string>& names,
                               const char* text) {
    command.add_option(name, names, text)->allow_extra_args(false)->type_name("NAME");
  };
  list("--remove", order->removed,
       "takes all permissions from this name first, and its node from the address");
  list("--host", order->hosts, "HOST[:PORT] has a node and a replica, which write and read");
  list("--reader", order->readers, "this client may query");
  list("--writer", order->writers, "this client may submit");
  list("--log-reader", order->log_readers, "this client may read the log and the images");
  command.add_flag("--json", *json, "print one JSON object");
  command.final_callback(
      [order, json, &chosen] { chosen = [order, json] { return run_edit(*order, *json); }; });
}

}  // namespace

void add_cluster_commands(CLI::App& app, Command& chosen) {
  CLI::App& group = *app.add_subcommand(
      "cluster", "Set up hosts and clients with TLS: certificates, configurations and profiles");
  group.require_subcommand(1);
  constexpr char kHosts[] = "a DNS name, or NAME:PORT; on this machine: a.localhost and so on";

  CLI::App& init = *group.add_subcommand(
      "init", "Write a CA, the files of each host and a profile; print the next steps");
  ClusterOrder& first = add_cluster_options(init, {init_cluster, steps_after_init}, chosen);
  init.add_option("HOST", first.hosts, kHosts)->required()->type_name("");
  init.add_option("--name", first.journal_name, "the journal's name")
      ->capture_default_str()
      ->type_name("NAME");
  init.add_option("--arbiter", first.arbiter, "for two hosts: the store that breaks their tie")
      ->type_name("ADDRESS");
  add_valid_for(init, first);
  add_program(init, first);
  add_balancer(init, first);

  CLI::App& add = *group.add_subcommand("add", "Write the files of a further host");
  ClusterOrder& further = add_cluster_options(add, {add_cluster_hosts, steps_after_add}, chosen);
  add.add_option("HOST", further.hosts, kHosts)->required()->type_name("");
  add_valid_for(add, further);
  add_program(add, further);

  CLI::App& client = *group.add_subcommand(
      "client", "Write the certificate and the profile of a client, or change its permissions");
  ClusterOrder& user =
      add_cluster_options(client, {add_cluster_clients, steps_after_client}, chosen);
  client.add_option("NAME", user.hosts, "the name in its certificate, such as billing")
      ->required()
      ->type_name("");
  client.add_flag("--read", user.may_read, "it may query");
  client.add_flag("--write", user.may_write, "it may submit");
  client
      .add_option("--below", user.domain, "give these permissions to all names below this domain")
      ->type_name("DOMAIN");
  client.add_flag("--read-log", user.may_read_log,
                  "it may read the log and the images, which have the data of all clients");
  client
      .add_option(
          "--proxy-for", user.proxy_for,
          "it is an HTTP proxy, and has these permissions only for people below this domain")
      ->type_name("DOMAIN")
      ->excludes("--below", "--read-log");
  add_valid_for(client, user);

  CLI::App& remove = *group.add_subcommand(
      "remove", "Take all permissions from a host or a client, and revoke its key");
  ClusterOrder& gone =
      add_cluster_options(remove, {remove_from_cluster, steps_after_remove}, chosen);
  remove.add_option("NAME", gone.hosts, "a host or a client")->required()->type_name("");
  add_program(remove, gone);

  CLI::App& renew =
      *group.add_subcommand("renew", "Make new certificates for the old keys; keep the old ones");
  ClusterOrder& again = add_cluster_options(renew, {renew_certificates, steps_after_renew}, chosen);
  renew.add_option("HOST", again.hosts, "a host, a client, or operator; default: all")
      ->type_name("");
  add_valid_for(renew, again);
  add_balancer(renew, again);

  CLI::App& revoke = *group.add_subcommand(
      "revoke", "Lock a lost or stolen key out for good, and issue a new one");
  ClusterOrder& lost = add_cluster_options(revoke, {revoke_keys, steps_after_revoke}, chosen);
  revoke.add_option("NAME", lost.hosts, "a host, a client, or operator")->required()->type_name("");
  add_valid_for(revoke, lost);

  add_change_ca(group, chosen);
  add_edit(group, chosen);
}

}  // namespace varve
