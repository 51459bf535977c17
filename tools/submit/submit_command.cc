#include "tools/submit/submit_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <iostream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "editlog/format/control.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/view/compiled_schema.h"
#include "tools/view/journal_run.h"
#include "tools/view/json_element.h"
#include "tools/view/log_walk.h"
#include "tools/view/record_builder.h"
#include "varve/client.h"

namespace varve {
namespace {

constexpr char kSubmitFooter[] = R"(
A transaction has the JSON that `varve log cat --json` prints for one. They take effect
once and in their order, also across a fail-over. Each reply is one line: txid, code, data.
A refused transaction fails alone. After any other failure nothing more is submitted.
Exit status: 0 all have taken effect; 1 not all; 2 wrong usage, and nothing was submitted.
Examples:
  varve submit quorum://h1:8485,h2:8485,h3:8485/kv '{"put":{"key":"a","value":"1"}}'
  varve submit quorum://h1:8485,h2:8485,h3:8485/kv --json < transactions.jsonl)";

// Of standard input; more lines wait there.
constexpr std::size_t kLinesAheadMax = 128;

struct SubmitOptions {
  JournalOptions common;
  std::vector<std::string> transactions;
  std::vector<std::string> replicas;
  std::uint64_t timeout_s = 30;
  bool text = false;
  bool hex = false;
};

// Turns what the user has typed into the bytes of a transaction.
class TransactionReader {
 public:
  explicit TransactionReader(const SubmitOptions& options) : options_(options) {}

  // A program that has just started may not have written its first segment yet.
  Task<void> learn_schema(JournalConsole& console, bool may_wait) {
    Clock& clock = console.seams().clock;
    const auto until = clock.now() + std::chrono::seconds(options_.timeout_s);
    for (bool has_said = false;; has_said = true) {
      const Result<void> learnt = co_await read_schema(console.seams());
      if (learnt) co_return;
      if (!may_wait || learnt.error().code() != ErrorCode::kNotFound || clock.now() >= until)
        co_return console.problem(learnt.error().within("reading the schema"));
      if (!has_said) console.note(learnt.error().within("waiting for the schema").text());
      co_await clock.after(std::chrono::milliseconds(100));
    }
  }

  Result<std::string> read(const std::string& typed) const {
    if (options_.text) return typed;
    if (options_.hex) {
      if (auto bytes = bytes_from_hex(typed)) return *std::move(bytes);
      return fail(ErrorCode::kInvalidArgument, "expected pairs of hexadecimal digits");
    }
    ASSIGN_OR_RETURN(const Element fields, element_from_json(typed));
    const std::size_t first = typed.find_first_not_of(" \t\r\n");
    Result<std::string> bytes = typed[first] == '{'
                                    ? build_record(type_, fields, RecordLayout::kCanonical)
                                    : fail(ErrorCode::kInvalidArgument, "expected an object");
    if (bytes) return bytes;
    std::string names;
    for (const capnp::StructSchema::Field field : type_.getFields())
      names += fmt::format("{}{}", names.empty() ? "" : ", ", field.getProto().getName().cStr());
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} (a transaction has the fields {})", bytes.error().text(), names));
  }

 private:
  // That of the newest segment.
  Task<Result<void>> read_schema(Seams seams) {
    CO_ASSIGN_OR_RETURN(kj::Own<LogWalk> walk,
                        co_await LogWalk::open(seams, options_.common.journal));
    walk->seek(walk->segments().back().header.first());
    CO_ASSIGN_OR_RETURN(const std::optional<FrameView> frame, co_await walk->next());
    if (!frame) co_return fail(ErrorCode::kNotFound, "the newest segment is still empty");
    TransactionCursor record = frame->transactions();
    if (frame->header->frame_kind() != FrameKind::kSegmentStart || !record.next())
      co_return fail(ErrorCode::kDamaged, "the newest segment does not begin with its schema");
    CO_ASSIGN_OR_RETURN(const SegmentStart start, decode_segment_start(record.bytes()));
    if (start.schema.empty())
      co_return fail(ErrorCode::kInvalidArgument,
                     "the log has none; give the bytes of transactions with --text or --hex");
    CO_ASSIGN_OR_RETURN(schema_, CompiledSchema::load(as_bytes(start.schema)));
    CO_ASSIGN_OR_RETURN(type_, schema_->struct_type(start.transaction_type));
    co_return ok();
  }

  const SubmitOptions& options_;
  std::unique_ptr<CompiledSchema> schema_;
  capnp::StructSchema type_;
};

// Submits, and prints the replies in their order. Threads: any.
class ReplyPrinter {
 public:
  explicit ReplyPrinter(bool json) : json_(json) {}

  // False: an earlier transaction has failed, and this one must not follow it. The lock is held
  // during submit(), so the client still refuses it when that failure is being told just now.
  bool submit(Client& client, const std::string& transaction, std::string place) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return waiting_ < kLinesAheadMax; });
    if (stopped_ || out_.closed()) return false;
    ++waiting_;
    client.submit(as_bytes(transaction),
                  [this, place = std::move(place)](const Result<Committed>& done) {
                    const std::lock_guard told(mutex_);
                    print(place, done);
                    if (--waiting_ == 0) out_.flush();
                    changed_.notify_all();
                  });
    return true;
  }
  // Prints it behind all replies.
  void fail_at(const std::string& place, const Error& why) {
    const std::unique_lock lock = wait_for_all();
    print(place, fail(why));
  }
  void say(std::string_view line) {
    const std::lock_guard lock(mutex_);
    complain(line);
  }
  // The exit status.
  int finish() {
    const std::unique_lock lock = wait_for_all();
    const Result<void> printed = out_.finish();
    if (!printed) complain(printed.error().text());
    return failed_ || !printed || out_.closed() ? kExitFailed : kExitFine;
  }

 private:
  std::unique_lock<std::mutex> wait_for_all() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return waiting_ == 0; });
    return lock;
  }
  void complain(std::string_view line) {
    out_.flush();
    problems_.write(fmt::format("varve: {}\n", escaped(line)));
    problems_.flush();
  }
  void print(const std::string& place, const Result<Committed>& done) {
    if (json_) print_json(done);
    if (!done) {
      const ErrorCode code = done.error().code();
      failed_ = true;
      stopped_ = stopped_ || (code != ErrorCode::kRefused && code != ErrorCode::kTooLarge);
      complain(done.error().within(place).text());
    } else if (!json_) {
      const Reply& reply = done->reply;
      out_.write(fmt::format("txid {} code {}{}{}\n", done->txid.value, reply.code,
                             reply.data.empty() ? "" : " ", escaped(reply.data)));
    }
  }
  void print_json(const Result<Committed>& done) {
    JsonWriter json(out_);
    json.begin_object();
    if (done) {
      json.field("txid", done->txid.value);
      json.field("code", done->reply.code);
      std::string_view rest = done->reply.data;
      while (!rest.empty() && utf8_length(rest) > 0) rest.remove_prefix(utf8_length(rest));
      json.key(rest.empty() ? "data" : "data_hex");
      if (rest.empty())
        json.text(done->reply.data);
      else
        json.hex(as_bytes(done->reply.data));
    } else {
      json.field("error", to_string(done.error().code()));
      json.field("text", done.error().text());
    }
    json.end_object();
    json.end_line();
  }

  const bool json_;
  std::mutex mutex_;  // of all below
  std::condition_variable changed_;
  StandardOutput out_{STDOUT_FILENO};
  StandardOutput problems_{STDERR_FILENO};
  std::size_t waiting_ = 0;
  bool failed_ = false;
  bool stopped_ = false;
};

Result<JournalUrl> journal_to_submit_to(const SubmitOptions& options) {
  ASSIGN_OR_RETURN(JournalUrl url, typed_journal(options.common.journal));
  if (replicas_meet_at(url) || !options.replicas.empty()) return url;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} does not know its replicas: name them with --replica HOST:PORT",
                          options.common.journal));
}

ClientOptions submit_client_options(const SubmitOptions& asked, const JournalUrl& url,
                                    ReplyPrinter& printer) {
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
  return options;
}

void submit_lines(Client& client, const TransactionReader& reader, ReplyPrinter& printer) {
  std::string line;
  for (std::uint64_t number = 1; std::getline(std::cin, line); ++number) {
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const std::string place = fmt::format("line {}", number);
    const Result<std::string> transaction = reader.read(line);
    if (!transaction) return printer.fail_at(place, transaction.error());
    if (!printer.submit(client, *transaction, place)) return;
  }
}

int run_submit(const SubmitOptions& options) {
  const Result<JournalUrl> url = journal_to_submit_to(options);
  if (!url) return complain_of_usage(url.error().text());
  TransactionReader reader(options);
  if (!options.text && !options.hex) {
    const int status = run_on_console(options.common, [&](JournalConsole& console) {
      return reader.learn_schema(console, kind_of(*url).traits().far_away);
    });
    if (status != kExitFine) return status;
  }
  std::vector<std::string> given;
  for (const std::string& typed : options.transactions) {
    Result<std::string> transaction = reader.read(typed);
    if (!transaction)
      return complain_of_usage(
          escaped(fmt::format("transaction {}: {}", given.size() + 1, transaction.error().text())));
    given.push_back(std::move(*transaction));
  }
  ReplyPrinter printer(options.common.view.json);
  const auto client = Client::open(submit_client_options(options, *url, printer));
  if (!client) return complain_of_usage(client.error().text());
  for (std::size_t i = 0; i < given.size(); ++i)
    if (!printer.submit(**client, given[i], fmt::format("transaction {}", i + 1))) break;
  if (given.empty()) submit_lines(**client, reader, printer);
  return printer.finish();
}

}  // namespace

void add_submit_command(CLI::App& app, Command& chosen) {
  const auto options = std::make_shared<SubmitOptions>();
  CLI::App* command = app.add_subcommand(
      "submit", "Hand transactions to the replica that leads, and print its replies");
  command->footer(kSubmitFooter + 1);
  command
      ->add_option("JOURNAL", options->common.journal,
                   "the journal's address: quorum://HOST:PORT,.../NAME, or that of a store or a "
                   "directory")
      ->required();
  command->add_option("TRANSACTION", options->transactions,
                      "as JSON, by the schema in the log; default: one a line from standard input");
  CLI::Option* text = command->add_flag("--text", options->text,
                                        "a transaction is the bytes of its text, and not JSON");
  command->add_flag("--hex", options->hex, "a transaction is bytes in hexadecimal digits")
      ->excludes(text);
  command
      ->add_option("--replica", options->replicas,
                   "a replica that the journal does not know; may be given several times")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command
      ->add_option("--timeout", options->timeout_s,
                   "give up when a transaction has no answer for this long; default: 30 s")
      ->type_name("SECONDS")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{86400}).description(""));
  command->add_flag("--json", options->common.view.json, "print one JSON object for each reply");
  add_tls_options(*command, options->common);
  command->final_callback(
      [options, &chosen] { chosen = [options] { return run_submit(*options); }; });
}

}  // namespace varve
