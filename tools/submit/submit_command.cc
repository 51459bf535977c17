#include "tools/submit/submit_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/console/exit_status.h"
#include "tools/submit/log_schema.h"
#include "tools/submit/replica_options.h"
#include "tools/submit/reply_printer.h"
#include "tools/submit/request_reader.h"
#include "tools/view/journal_run.h"
#include "varve/client.h"
#include "varve/query.h"

namespace varve {
namespace {

constexpr char kSubmitFooter[] = R"(
A transaction is the field "transaction" of a line of `varve log cat --json`. They take effect
once and in their order, also across a failover. Each reply is one line: txid, code, data.
A refused transaction fails alone. After any other failure nothing more is submitted.
Exit status: 0 all have taken effect; 1 not all; 2 wrong usage, and nothing was submitted.
Examples:
  varve submit quorum://h1:8485,h2:8485,h3:8485/kv '{"put":{"key":"a","value":"1"}}'
  varve submit quorum://h1:8485,h2:8485,h3:8485/kv --json < transactions.jsonl)";

constexpr char kQueryFooter[] = R"(
Any eligible replica answers, and nothing is written to the log. An answer shows every transaction
that was acknowledged before the question. Each answer is one line, in the order of the
questions: the txid of the state that has answered, code, data.
A refused question fails alone. After any other failure nothing more is asked.
Exit status: 0 all are answered; 1 not all; 2 wrong usage, and nothing was asked.
Examples:
  varve query quorum://h1:8485,h2:8485,h3:8485/kv '{"get":"a"}'
  varve query --profile cluster/profile.toml --at-least 7 --json < questions.jsonl)";

constexpr char kCallFooter[] = R"(
The leader answers, and the call is not logged. It needs the permission to write, and
may run twice after a failover. Each answer is one line, as that of `varve query`.
Exit status: 0 all are answered; 1 not all; 2 wrong usage, and nothing was sent.

Examples:
  varve call --profile cluster/worker1/profile.toml '{}')";

// Of the three commands.
struct RequestOptions : ReplicaAccess {
  std::vector<std::string> requests;
  EntryLimit limit;
  bool text = false;
  bool hex = false;
  Freshness wanted = Latest{};
  bool calls = false;
  bool watches = false;

  RequestReader reader() const {
    if (text) return {noun, RequestForm::kText, limit};
    return {noun, hex ? RequestForm::kHex : RequestForm::kJson, limit};
  }
};

// A program that has just started may not have written its first segment yet.
Task<void> learn_log_schema(JournalConsole& console, const RequestOptions& options, bool may_wait,
                            RequestReader& reader, bool& may_not_read) {
  Clock& clock = console.seams().clock;
  const auto until = clock.now() + std::chrono::seconds(options.timeout_s);
  for (bool has_said = false;; has_said = true) {
    const Result<void> learnt =
        co_await read_log_schema(console.seams(), options.common.journal, reader);
    may_not_read = !learnt && learnt.error().code() == ErrorCode::kPermission &&
                   !options.common.tls_certificate.empty();
    if (learnt || may_not_read) co_return;
    if (!may_wait || learnt.error().code() != ErrorCode::kNotFound || clock.now() >= until)
      co_return console.problem(learnt.error().within("reading the schema"));
    if (!has_said) console.note(learnt.error().within("waiting for the schema").text());
    co_await clock.after(std::chrono::milliseconds(100));
  }
}

Result<void> learn_query_schema(Client& client, bool of_calls, RequestReader& reader,
                                ReplyPrinter& printer) {
  ASSIGN_OR_RETURN(const SchemaInfo schema,
                   of_calls ? client.call_schema() : client.query_schema());
  TRY(printer.use_schema(schema));
  return reader.use_schema(schema.compiled, schema.transaction_type);
}

Result<std::unique_ptr<Client>> open_command_client(const RequestOptions& asked,
                                                    const JournalUrl& url, ReplyPrinter& printer) {
  ClientOptions options = client_options_of(asked, url);
  options.queue_bytes_max = UINT64_MAX;  // the printer has the bound
  options.log = [&printer](LogLevel level, std::string_view line) {
    if (level == LogLevel::kError) printer.say(line);
  };
  return Client::open(std::move(options));
}

Result<void> send_input(const RequestReader& reader, ReplyPrinter& printer,
                        const ReplyPrinter::Send& send) {
  ASSIGN_OR_RETURN(TextSource source, open_text("-"));
  return reader.read_input(
      std::move(source), [&](const TypedRequest& request) { return printer.send(request, send); },
      [&](const std::string& remark) { printer.say(remark); });
}

// The arguments, or else standard input. Returns the exit status.
int send_requests(const RequestOptions& options, const RequestReader& reader, ReplyPrinter& printer,
                  const ReplyPrinter::Send& send) {
  const auto given = reader.read_arguments(options.requests);
  if (!given) return complain_of_usage(escaped(given.error().text()));
  for (const TypedRequest& request : *given)
    if (!printer.send(request, send)) break;
  const Result<void> read = given->empty() ? send_input(reader, printer, send) : ok();
  if (!read) printer.fail_behind(read.error());
  return printer.finish();
}

Result<void> learn_leaders_schema(const RequestOptions& options, const JournalUrl& url,
                                  ReplyPrinter& printer, RequestReader& reader) {
  ASSIGN_OR_RETURN(const auto client, open_command_client(options, url, printer));
  ASSIGN_OR_RETURN(const SchemaInfo schema, client->transaction_schema());
  return reader.use_schema(schema.compiled, schema.transaction_type);
}

// The log has the schema without a leader too. But a certificate may lack the permission to read
// the log, and the nodes would log each such try. So with TLS the leader is asked first, briefly.
// Returns the exit status.
int learn_transaction_schema(const RequestOptions& options, const JournalUrl& url,
                             ReplyPrinter& printer, RequestReader& reader) {
  RequestOptions briefly = options;
  briefly.timeout_s = 1;
  if (!options.common.tls_certificate.empty() &&
      learn_leaders_schema(briefly, url, printer, reader))
    return kExitFine;
  bool may_not_read = false;
  const int status = run_on_console(options.common, [&](JournalConsole& console) {
    return learn_log_schema(console, options, kind_of(url).traits().far_away, reader, may_not_read);
  });
  if (!may_not_read) return status;
  const Result<void> learnt = learn_leaders_schema(options, url, printer, reader);
  if (learnt) return kExitFine;
  printer.say(learnt.error().within("this certificate may not read the schema in the log").text());
  return kExitFailed;
}

int run_submit(const RequestOptions& options) {
  const Result<JournalUrl> url = journal_of_replicas(options);
  if (!url) return complain_of_usage(escaped(url.error().text()));
  RequestReader reader = options.reader();
  ReplyPrinter printer(options.common.view.json);
  if (reader.needs_schema()) {
    const int status = learn_transaction_schema(options, *url, printer, reader);
    if (status != kExitFine) return status;
  }
  const auto client = open_command_client(options, *url, printer);
  if (!client) return complain_of_usage(client.error().text());
  return send_requests(options, reader, printer, [&](Bytes transaction, QueryCompletion done) {
    (*client)->submit(transaction, [done = std::move(done)](const Result<Committed>& result) {
      done(result ? Result<Answer>(Answer{result->txid, result->reply}) : fail(result.error()));
    });
  });
}

int watch_request(const RequestOptions& options, const RequestReader& reader, Client& client,
                  ReplyPrinter& printer) {
  const auto given = reader.read_arguments(options.requests);
  if (!given) return complain_of_usage(escaped(given.error().text()));
  const auto* const at_least = std::get_if<AtLeast>(&options.wanted);
  printer.follow(client, given->front(), {at_least == nullptr ? TxId() : at_least->txid});
  return printer.finish();
}

int run_query(const RequestOptions& options) {
  if (options.watches && options.requests.size() != 1)
    return complain_of_usage("--watch takes one QUESTION as an argument");
  const Result<JournalUrl> url = journal_of_replicas(options);
  if (!url) return complain_of_usage(escaped(url.error().text()));
  ReplyPrinter printer(options.common.view.json);
  const auto client = open_command_client(options, *url, printer);
  if (!client) return complain_of_usage(client.error().text());
  RequestReader reader = options.reader();
  const Result<void> learnt =
      reader.needs_schema() ? learn_query_schema(**client, options.calls, reader, printer) : ok();
  if (!learnt) {
    printer.fail_behind(
        learnt.error().within(fmt::format("asking for the schema of {}s", options.noun)));
    return printer.finish();
  }
  if (options.watches) return watch_request(options, reader, **client, printer);
  return send_requests(options, reader, printer, [&](Bytes question, QueryCompletion done) {
    if (options.calls)
      (*client)->call_leader(question, std::move(done));
    else
      (*client)->query(question, options.wanted, std::move(done));
  });
}

void add_request_options(CLI::App& command, RequestOptions& options, const char* argument,
                         const std::string& schema) {
  const std::string one = "a " + options.noun;
  add_replica_options(command, options);
  command.add_option(argument, options.requests,
                     "as JSON, by " + schema + "; default: all of standard input");
  CLI::Option* text = command.add_flag(
      "--text", options.text, one + " is the bytes of an argument or a line, and not JSON");
  command.add_flag("--hex", options.hex, one + " is bytes in hexadecimal digits")->excludes(text);
  command
      .add_option("--entry-size", options.limit.bytes_max,
                  "refuse " + one + " with more text; default: 160MiB")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->type_name("SIZE");
  command.add_flag("--json", options.common.view.json, "print one JSON object for each reply");
  add_tls_options(command, options.common);
}

}  // namespace

void add_submit_command(CLI::App& app, Command& chosen) {
  const auto options = std::make_shared<RequestOptions>(RequestOptions{{"transaction"}});
  CLI::App* command = app.add_subcommand(
      "submit", "Hand transactions to the replica that leads, and print its replies");
  command->footer(kSubmitFooter + 1);
  add_request_options(*command, *options, "TRANSACTION", "the program's schema of transactions");
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_submit(*options); }; });
}

void add_query_command(CLI::App& app, Command& chosen) {
  const auto options = std::make_shared<RequestOptions>(RequestOptions{{"question"}});
  CLI::App* command =
      app.add_subcommand("query", "Ask a replica about its state, and print the answers");
  command->footer(kQueryFooter + 1);
  add_request_options(*command, *options, "QUESTION", "the program's schema of questions");
  command->add_flag("--watch", options->watches,
                    "print the answer again whenever it changes, until interrupted");
  // The parser's own numbers would take 010 for eight, and -1 for the largest one.
  const auto at_least = [options](const std::string& digits) {
    const auto txid = number_from_text<std::uint64_t>(digits);
    if (!txid) throw CLI::ValidationError("--at-least", "expected a txid in decimal digits");
    options->wanted = AtLeast{TxId{*txid}};
  };
  command
      ->add_option_function<std::string>(
          "--at-least", at_least, "a state that has this txid is new enough; default: linearizable")
      ->type_name("TXID");
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_query(*options); }; });
}

void add_call_command(CLI::App& app, Command& chosen) {
  const auto options = std::make_shared<RequestOptions>(RequestOptions{{"call"}});
  options->calls = true;
  CLI::App* command = app.add_subcommand(
      "call", "Send the leader a request that is not logged, such as a heartbeat");
  command->footer(kCallFooter + 1);
  add_request_options(*command, *options, "MESSAGE", "the program's schema of calls");
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_query(*options); }; });
}

}  // namespace varve
