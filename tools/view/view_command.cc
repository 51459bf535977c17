#include "tools/view/view_command.h"

#include <charconv>

#include "base/text/wall_time.h"

namespace varve {

namespace {

// The whole text must be one decimal number. CLI11's own conversion accepts "-1" and numbers that
// are too large, and returns the highest txid for them.
bool parse_txid(const std::string& text, TxId& txid) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), txid.value);
  return error == std::errc() && end == text.data() + text.size();
}

void add_bound(CLI::App& command, const std::string& name, const std::string& description,
               TxId& txid, std::optional<std::uint64_t>& wall_us) {
  const auto parse = [name, &txid, &wall_us](const CLI::results_t& words) {
    if (const auto time = parse_wall_time(words.back()); time && *time >= 0)
      wall_us = static_cast<std::uint64_t>(*time);
    if (wall_us || parse_txid(words.back(), txid)) return true;
    throw CLI::ValidationError(name, "\"" + words.back() +
                                         "\" is not a txid, a decimal number, nor a time such as "
                                         "2026-03-01T08:00:30 (UTC)");
  };
  command.add_option(name, parse, description)->type_name("TXID|TIME");
}

}  // namespace

ViewCommand::ViewCommand(CLI::App& group, const std::string& name, const std::string& description,
                         ViewWork view, Command& chosen)
    : command_(group.add_subcommand(name, description)), run_(std::make_shared<ViewRun>()) {
  command_->add_flag("--json", options().json,
                     "print JSON, one object on each line; integers beyond +-2^53 are strings, "
                     "bytes are hexadecimal digits");
  add_range_options(*command_, options());
  add_tls_options(*command_, run_->tls.certificate, run_->tls.key, run_->tls.authorities);
  command_->final_callback([run = run_, view = std::move(view), &chosen] {
    chosen = [run, view] { return run_view(*run, view); };
  });
}

ViewCommand& ViewCommand::places() {
  command_
      ->add_option("JOURNAL", options().paths,
                   "a file, a directory, or a journal's address: file:///DIR, shared:///DIR, "
                   "quorum://HOST:PORT,.../NAME, zk://, s3:// or hdfs://")
      ->required()
      ->type_name("");
  return *this;
}

ViewCommand& ViewCommand::places(int count) {
  places().parser().get_option("JOURNAL")->expected(count);
  return *this;
}

ViewCommand& ViewCommand::filter() {
  add_filter_options(*command_, options());
  return *this;
}

ViewCommand& ViewCommand::output() {
  const auto choose_xml = [run = run_] { run->xml = run->options.json = true; };
  command_->add_flag_callback("--xml", choose_xml, "print XML, with the contents of --json")
      ->excludes("--json");
  command_->add_option("-o,--output", run_->output, "print into this file, and overwrite it")
      ->type_name("FILE");
  return *this;
}

ViewCommand& ViewCommand::recover() {
  command_->add_flag(
      "--recover", options().recover,
      "continue with the next good frame after corruption; the exit status is still 1");
  return *this;
}

ViewCommand& ViewCommand::rules() {
  command_
      ->add_option("--rule", options().rules,
                   "say what the schema does not: 'jobs: key id', 'runs: job -> jobs', 'jobs: "
                   "never state = done and not output'")
      ->type_name("RULE")
      ->allow_extra_args(false);
  command_
      ->add_option("--memory", options().key_bytes_max,
                   "memory for keys; an image with more is read several times; default: 32MiB")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->type_name("SIZE");
  return *this;
}

void add_range_options(CLI::App& command, ViewOptions& options) {
  add_bound(command, "--from", "begin with this txid, or at a time such as 2026-03-01T08:00 (UTC)",
            options.from, options.from_wall_us);
  add_bound(command, "--to", "end with this txid, or at this time", options.to, options.to_wall_us);
}

void add_filter_options(CLI::App& command, ViewOptions& options) {
  const auto parse_filter = [&options](const CLI::results_t& words) {
    auto filter = Filter::parse(words.back());
    if (!filter) throw CLI::ValidationError("--where", filter.error().text());
    options.where = std::move(*filter);
    return true;
  };
  command
      .add_option("--where", parse_filter,
                  "take only what fits, such as 'user = anna and not (txid < 100 or time >= "
                  "2026-03-01T08:00)'; = != < <= > >= and ~ for \"contains\"")
      ->type_name("EXPRESSION");
  command.add_flag_callback(
      "--secrets", [&options] { options.secrets = Secrets::kShow; },
      "print keys, passwords and tokens too");
}

void add_tls_options(CLI::App& command, std::string& certificate_file, std::string& key_file,
                     std::string& authorities_file) {
  CLI::Option* certificate =
      command
          .add_option("--tls-certificate", certificate_file, "use TLS, with this certificate (PEM)")
          ->type_name("FILE");
  CLI::Option* key =
      command.add_option("--tls-key", key_file, "the certificate's private key (PEM)")
          ->type_name("FILE");
  CLI::Option* authorities = command
                                 .add_option("--tls-authorities", authorities_file,
                                             "the CAs that sign the nodes' certificates (PEM)")
                                 ->type_name("FILE");
  certificate->needs(key)->needs(authorities);
  key->needs(certificate);
  authorities->needs(certificate);
}

}  // namespace varve
