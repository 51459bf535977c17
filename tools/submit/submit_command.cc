#include "tools/submit/submit_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "editlog/format/control.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "library/json/reply_json.h"
#include "library/records/canonical_form.h"
#include "tools/console/exit_status.h"
#include "tools/submit/request_reader.h"
#include "tools/view/journal_run.h"
#include "tools/view/log_walk.h"
#include "varve/client.h"
#include "varve/query.h"

namespace varve {
namespace {

// Prints one line for each request, in the order of the requests. It bounds those without a line.
//
// Threads: any.
class ReplyPrinter {
 public:
  // Sends a request without waiting. The completion is called once, in any order.
  using Send = std::function<void(Bytes, QueryCompletion)>;

  explicit ReplyPrinter(bool json) : json_(json) {}

  // Before the first request. Data that is a record of its answer_type is printed by its fields.
  Result<void> use_schema(const SchemaInfo& schema);

  // Waits for room. False: an earlier request has failed, and this one must not follow it. The lock
  // is held during `send`, so a client still refuses it when that failure is being told just now.
  bool send(const TypedRequest& request, const Send& send);
  // Prints the answers of a watch, until it fails or nobody reads them.
  void follow(Client& client, const TypedRequest& request, SeenAnswer seen);
  // Prints it behind all replies.
  void fail_behind(const Error& why);
  void say(std::string_view line);
  // Waits for all replies, and returns the exit status.
  int finish();

 private:
  using Lock = std::unique_lock<std::recursive_mutex>;
  struct Awaited {
    std::string place;
    std::size_t bytes = 0;
    std::optional<Result<Answer>> result;
  };

  void take(Awaited& awaited, Result<Answer> result);
  Lock wait_for_all();
  void print(const std::string& place, const Result<Answer>& done);
  void print_json(const Result<Answer>& done);
  // False: the data is no such record, and nothing is written.
  bool print_fields(const Reply& reply, JsonWriter& json) const;

  const bool json_;
  std::unique_ptr<CompiledSchema> schema_;
  std::optional<RecordPrinter> answers_;
  std::recursive_mutex mutex_;  // of all below; a completion may come during `send`
  std::condition_variable_any changed_;
  StandardOutput out_{STDOUT_FILENO};
  StandardOutput problems_{STDERR_FILENO};
  std::deque<Awaited> awaited_;  // its elements do not move
  std::size_t awaited_bytes_ = 0;
  bool failed_ = false;
  bool stopped_ = false;
};

// More requests wait in the input. A larger one goes alone.
constexpr std::size_t kRequestsAheadMax = 128;
constexpr std::size_t kRequestBytesAheadMax = std::size_t{32} << 20;

Result<void> ReplyPrinter::use_schema(const SchemaInfo& schema) {
  if (schema.answer_type == 0) return ok();
  ASSIGN_OR_RETURN(schema_, CompiledSchema::load(as_bytes(schema.compiled)));
  ASSIGN_OR_RETURN(const capnp::StructSchema type, schema_->struct_type(schema.answer_type));
  answers_.emplace(RecordPrinter::of_answers(type));
  return ok();
}

bool ReplyPrinter::print_fields(const Reply& reply, JsonWriter& json) const {
  return answers_ && write_reply_fields(*answers_, reply, json);
}

bool ReplyPrinter::send(const TypedRequest& request, const Send& send) {
  Lock lock(mutex_);
  changed_.wait(lock, [&] {
    return awaited_.empty() || (awaited_.size() < kRequestsAheadMax &&
                                awaited_bytes_ + request.bytes.size() <= kRequestBytesAheadMax);
  });
  if (stopped_ || out_.closed()) return false;
  awaited_.push_back({request.place, request.bytes.size(), std::nullopt});
  awaited_bytes_ += request.bytes.size();
  send(as_bytes(request.bytes), [this, awaited = &awaited_.back()](Result<Answer> result) {
    take(*awaited, std::move(result));
  });
  return true;
}

void ReplyPrinter::take(Awaited& awaited, Result<Answer> result) {
  const Lock lock(mutex_);
  CHECK(!awaited.result, awaited.place);
  if (!result) {
    const ErrorCode code = result.error().code();
    stopped_ = stopped_ || (code != ErrorCode::kRefused && code != ErrorCode::kTooLarge);
  }
  awaited.result = std::move(result);
  for (; !awaited_.empty() && awaited_.front().result; awaited_.pop_front()) {
    print(awaited_.front().place, *awaited_.front().result);
    awaited_bytes_ -= awaited_.front().bytes;
  }
  if (awaited_.empty()) out_.flush();
  changed_.notify_all();
}

void ReplyPrinter::follow(Client& client, const TypedRequest& request, SeenAnswer seen) {
  bool has_answer = false;
  const QueryWatch watch = client.watch_query(
      as_bytes(request.bytes),
      [&](const Result<Answer>& answer) {
        const Lock lock(mutex_);
        if (!answer && has_answer && answer.error().code() == ErrorCode::kBusy)
          return say(answer.error().within("still watching").text());
        has_answer = true;
        print(request.place, answer);
        out_.flush();
        changed_.notify_all();
      },
      seen);
  Lock lock(mutex_);
  changed_.wait(lock, [this] { return failed_ || out_.closed(); });
}

void ReplyPrinter::fail_behind(const Error& why) {
  const Lock lock = wait_for_all();
  print("", fail(why));
}

void ReplyPrinter::say(std::string_view line) {
  const Lock lock(mutex_);
  out_.flush();
  problems_.write(fmt::format("varve: {}\n", escaped(line)));
  problems_.flush();
}

int ReplyPrinter::finish() {
  const Lock lock = wait_for_all();
  const Result<void> printed = out_.finish();
  if (!printed) say(printed.error().text());
  return failed_ || !printed || out_.closed() ? kExitFailed : kExitFine;
}

ReplyPrinter::Lock ReplyPrinter::wait_for_all() {
  Lock lock(mutex_);
  changed_.wait(lock, [this] { return awaited_.empty(); });
  return lock;
}

void ReplyPrinter::print(const std::string& place, const Result<Answer>& done) {
  if (json_) print_json(done);
  if (!done) {
    failed_ = true;
    say(place.empty() ? done.error().text() : done.error().within(place).text());
  } else if (!json_) {
    const Reply& reply = done->reply;
    JsonWriter fields;
    const std::string data = print_fields(reply, fields) ? fields.whole() : escaped(reply.data);
    out_.write(fmt::format("txid {} code {}{}{}\n", done->txid.value, reply.code,
                           data.empty() ? "" : " ", data));
  }
}

void ReplyPrinter::print_json(const Result<Answer>& done) {
  JsonWriter json(out_);
  json.begin_object();
  if (done) {
    json.field("txid", done->txid.value);
    json.field("code", done->reply.code);
    write_reply_data(done->reply, json);
    if (JsonWriter fields; print_fields(done->reply, fields)) json.key("answer"), json.copy(fields);
  } else {
    json.field("error", to_string(done.error().code()));
    json.field("text", done.error().text());
  }
  json.end_object();
  json.end_line();
}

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
struct RequestOptions {
  std::string noun;  // "transaction", "question" or "call"
  JournalOptions common;
  std::vector<std::string> requests;
  std::vector<std::string> replicas;
  std::uint64_t timeout_s = 30;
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

Task<Result<SegmentStart>> read_start_of_segment(LogWalk& walk, std::size_t index) {
  walk.seek(walk.segments()[index].header.first());
  CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk.next());
  if (!frame) co_return fail(ErrorCode::kNotFound, "the newest segment is still empty");
  TransactionCursor record = frame->transactions();
  if (frame->header->frame_kind() != FrameKind::kSegmentStart || !record.next())
    co_return fail(ErrorCode::kDamaged, "the newest segment does not begin with its schema");
  co_return decode_segment_start(record.bytes());
}

Task<Result<bool>> has_data_ahead(LogWalk& walk) {
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk.next());
    if (!frame) co_return false;
    if (frame->header->frame_kind() == FrameKind::kData) co_return true;
  }
}

// That of the program's newest segment. A command that has fenced or closed the journal knew no
// schema, and has written no data.
Task<Result<void>> read_log_schema(Seams seams, std::string journal, RequestReader& reader) {
  CO_ASSIGN_OR_RETURN(kj::Own<LogWalk> walk, co_await LogWalk::open(seams, journal));
  for (std::size_t index = walk->segments().size() - 1;; --index) {
    CO_ASSIGN_OR_RETURN(const SegmentStart start, co_await read_start_of_segment(*walk, index));
    bool is_of_program = !start.schema.empty() || index == 0;
    if (!is_of_program) {
      CO_ASSIGN_OR_RETURN(is_of_program, co_await has_data_ahead(*walk));
    }
    if (is_of_program) co_return reader.use_schema(start.schema, start.transaction_type);
  }
}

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

Result<JournalUrl> journal_of_replicas(const RequestOptions& options) {
  const std::string& word = options.common.journal;
  const bool is_place = word.starts_with('/') || word.starts_with('.') ||
                        ::access(word.c_str(), F_OK) == 0 ||
                        (word.find("://") != std::string::npos && !word.starts_with('{'));
  if (!is_place)
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format(
            "no journal is named: {} is no address; use --journal, --profile or VARVE_PROFILE",
            word));
  ASSIGN_OR_RETURN(JournalUrl url, typed_journal(options.common.journal));
  if (replicas_meet_at(url) || !options.replicas.empty()) return url;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} does not know its replicas: name them with --replica HOST:PORT. If "
                          "that is a {}, name the journal with --journal",
                          options.common.journal, options.noun));
}

Result<std::unique_ptr<Client>> open_command_client(const RequestOptions& asked,
                                                    const JournalUrl& url, ReplyPrinter& printer) {
  const JournalOptions& common = asked.common;
  ClientOptions options;
  if (replicas_meet_at(url)) options.journal = common.journal;
  options.replicas = asked.replicas;
  options.tls = {common.tls_certificate, common.tls_key, common.tls_authorities};
  options.patience = std::chrono::seconds(asked.timeout_s);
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
  command
      .add_option("JOURNAL", options.common.journal,
                  "the journal's address: quorum://HOST:PORT,.../NAME, or that of a store or a "
                  "directory")
      ->required();
  command.add_option(argument, options.requests,
                     "as JSON, by " + schema + "; default: all of standard input");
  CLI::Option* text = command.add_flag(
      "--text", options.text, one + " is the bytes of an argument or a line, and not JSON");
  command.add_flag("--hex", options.hex, one + " is bytes in hexadecimal digits")->excludes(text);
  command
      .add_option("--replica", options.replicas,
                  "a replica that the journal does not know; may be given several times")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command
      .add_option("--timeout", options.timeout_s,
                  "give up when " + one + " has no answer for this long; default: 30 s")
      ->type_name("SECONDS")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{86400}).description(""));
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
  const auto options = std::make_shared<RequestOptions>(RequestOptions{.noun = "transaction"});
  CLI::App* command = app.add_subcommand(
      "submit", "Hand transactions to the replica that leads, and print its replies");
  command->footer(kSubmitFooter + 1);
  add_request_options(*command, *options, "TRANSACTION", "the program's schema of transactions");
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_submit(*options); }; });
}

void add_query_command(CLI::App& app, Command& chosen) {
  const auto options = std::make_shared<RequestOptions>(RequestOptions{.noun = "question"});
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
  const auto options =
      std::make_shared<RequestOptions>(RequestOptions{.noun = "call", .calls = true});
  CLI::App* command = app.add_subcommand(
      "call", "Send the leader a request that is not logged, such as a heartbeat");
  command->footer(kCallFooter + 1);
  add_request_options(*command, *options, "MESSAGE", "the program's schema of calls");
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_query(*options); }; });
}

}  // namespace varve
