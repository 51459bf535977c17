#include "tools/submit/state_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "library/state_reads/state_json.h"
#include "tools/console/exit_status.h"
#include "tools/submit/replica_options.h"
#include "tools/view/journal_run.h"
#include "varve/changes.h"

namespace varve {
namespace {

struct StateOptions {
  ReplicaAccess access{.noun = "map"};
  std::string map;
  std::vector<std::string> maps;
  std::optional<std::string> key;
  std::string cursor;
  bool shows_secrets = false;

  RecordForm form() const {
    return shows_secrets ? RecordForm::kJsonWithSecrets : RecordForm::kJson;
  }
};

using StateWork = Result<void> (*)(const StateOptions&, ClientOptions, StandardOutput&);

void say_of_state(std::string_view line) {
  fmt::print(stderr, "varve: {}\n", escaped(line));
}

void print_line(const auto& value, StandardOutput& out) {
  JsonWriter json(out);
  write_json(value, json);
  json.end_line();
}

Result<void> print_maps(const StateOptions& options, ClientOptions access, StandardOutput& out) {
  ASSIGN_OR_RETURN(const auto client, Client::open(std::move(access)));
  ASSIGN_OR_RETURN(const MapList list, client->list_maps());
  if (options.access.common.view.json) return print_line(list, out), ok();
  std::size_t width = 0;
  for (const MapList::Map& map : list.maps) width = std::max(width, escaped(map.name).size());
  for (const MapList::Map& map : list.maps)
    out.write(fmt::format("{:{}}  {} record{}\n", escaped(map.name), width, map.records,
                          map.records == 1 ? "" : "s"));
  return ok();
}

Result<void> print_record(const StateOptions& options, ClientOptions access, StandardOutput& out) {
  ASSIGN_OR_RETURN(const auto client, Client::open(std::move(access)));
  const std::string key = options.key.value_or("");
  ASSIGN_OR_RETURN(const FoundRecord found, client->get_record(options.map, key, options.form()));
  if (!found.record)
    return fail(ErrorCode::kNotFound, fmt::format("at txid {} the map {} has no record {:?}",
                                                  found.txid.value, options.map, key));
  out.write(*found.record + "\n");
  return ok();
}

Result<void> print_records(const StateOptions& options, ClientOptions access, StandardOutput& out) {
  ASSIGN_OR_RETURN(const auto client, Client::open(std::move(access)));
  PageRequest request{
      .map = options.map, .after = options.key, .limit = kPageRecordsMax, .form = options.form()};
  do {
    ASSIGN_OR_RETURN(RecordPage page, client->list_records(request));
    for (const KeyedRecord& record : page.records) print_line(record, out);
    request.after.reset();
    request.next = std::move(page.next);
    request.wanted = AtLeast{page.txid};
  } while (!request.next.empty() && !out.closed());
  return ok();
}

void print_batch(const ChangeBatch& batch, StandardOutput& out) {
  JsonWriter json(out);
  if (batch.starts_over) {
    json.begin_object();
    json.flag("starts_over", true);
    json.end_object();
    json.end_line();
  }
  for (const TransactionChanges& transaction : batch.transactions) print_line(transaction, out);
  json.begin_object();
  json.field("txid", batch.txid.value);
  json.flag("exact", batch.is_exact);
  json.field("cursor", batch.cursor);
  json.end_object();
  json.end_line();
  out.flush();
}

Result<void> print_changes(const StateOptions& options, ClientOptions access, StandardOutput& out) {
  access.log = [](LogLevel level, std::string_view line) {
    if (level >= LogLevel::kWarning) say_of_state(line);
  };
  ASSIGN_OR_RETURN(
      const auto reader,
      ChangeReader::open(std::move(access), {options.maps, options.cursor, options.form()}));
  ChangeBatch printed{.cursor = options.cursor};
  auto printed_at = std::chrono::steady_clock::now();
  while (!out.closed()) {
    Result<ChangeBatch> batch = reader->next(std::chrono::seconds(1));
    if (!batch && batch.error().code() == ErrorCode::kBusy && printed.txid != TxId()) {
      say_of_state(batch.error().within("still following").text());
      continue;
    }
    TRY(batch);
    // While only other maps change, the cursor moves all the time. One line a second is enough.
    const auto now = std::chrono::steady_clock::now();
    const bool has_news =
        !batch->transactions.empty() || batch->starts_over || batch->is_exact != printed.is_exact;
    if (!has_news &&
        (batch->cursor == printed.cursor || now < printed_at + std::chrono::seconds(1)))
      continue;
    print_batch(*batch, out);
    printed = *std::move(batch);
    printed_at = now;
  }
  return ok();
}

int run_state_command(const StateOptions& options, StateWork work) {
  const Result<JournalUrl> url = journal_of_replicas(options.access);
  if (!url) return complain_of_usage(escaped(url.error().text()));
  StandardOutput out(STDOUT_FILENO);
  Result<void> done = work(options, client_options_of(options.access, *url), out);
  if (const Result<void> printed = out.finish(); done) done = printed;
  if (done) return kExitFine;
  say_of_state(done.error().text());
  return done.error().code() == ErrorCode::kInvalidArgument ? kExitUsage : kExitFailed;
}

}  // namespace

void add_state_commands(CLI::App& app, Command& chosen) {
  CLI::App& group = *app.add_subcommand(
      "state", "Look at the records of a running program, and follow their changes");
  group.require_subcommand(1);
  const auto options = std::make_shared<StateOptions>();
  const auto add = [&](const char* name, const char* text, StateWork work) -> CLI::App& {
    CLI::App& command = *group.add_subcommand(name, text);
    add_replica_options(command, options->access);
    if (work != print_maps)
      command.add_flag("--secrets", options->shows_secrets, "show the fields that are secret");
    command.add_flag("--json", options->access.common.view.json,
                     work == print_maps ? "print one JSON object" : "the output is always JSON");
    add_tls_options(command, options->access.common);
    command.final_callback([options, work, &chosen] {
      chosen = [options, work] { return run_state_command(*options, work); };
    });
    return command;
  };
  const auto take_key = [options](const std::string& key) { options->key = key; };

  add("list", "Print each map with its number of records", print_maps);

  CLI::App& get = add("get", "Print the record of one key", print_record);
  get.add_option("MAP", options->map, "the map's name")->required();
  get.add_option_function<std::string>("KEY", take_key,
                                       "such as 17, worker1 or 7/2; none for a value");

  CLI::App& cat = add("cat", "Print each record of a map, in the order of the keys", print_records);
  cat.add_option("MAP", options->map, "the map's name")->required();
  cat.add_option_function<std::string>("--after", take_key, "begin behind this key")
      ->type_name("KEY");

  CLI::App& follow =
      add("follow", "Print all records, and then each change, until interrupted", print_changes);
  follow.add_option("MAP", options->maps, "the maps to follow; default: all");
  follow.add_option("--cursor", options->cursor, "continue behind this cursor of an earlier line")
      ->type_name("CURSOR");
}

}  // namespace varve
