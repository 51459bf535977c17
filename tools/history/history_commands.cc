#include "tools/history/history_commands.h"

#include <fmt/format.h>

#include <csignal>
#include <memory>
#include <optional>
#include <string>

#include "base/check.h"
#include "base/http/http_server.h"
#include "base/http/page_service.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/turns.h"
#include "base/uuid.h"
#include "tools/console/program_main.h"
#include "tools/history/browser_query.h"
#include "tools/history/browser_rows.h"
#include "tools/history/explain.h"
#include "tools/history/journal_report.h"
#include "tools/history/page_html.h"
#include "tools/history/past_state.h"
#include "tools/history/replay.h"
#include "tools/history/rm_records.h"
#include "tools/history/state_sections.h"
#include "tools/view/view_command.h"
#include "varve/history.h"

namespace varve {
namespace {

// `varve serve JOURNAL`: the pages for browsing a journal's state, its past and its log.
//
// Other users of the machine can reach a port on loopback, also when they may not read the files.
// Therefore all pages are below a random path, which only the caller is told.
//
// Owns:    the history as the newest request for `report` found it, and one frozen state.
// Threads: the event loop's. Requests take turns, because they share the state machine.
// Errors:  the client gets the text of an error, and the server goes on.
class BrowserPages final : public PageService {
 public:
  // Precondition: the viewer's options suit write_report(), ask for JSON, and hide secrets.
  BrowserPages(const Viewer& viewer, HistoryPlace place, LinkedState state);
  ~BrowserPages() noexcept override {}

  // "/<32 hexadecimal digits>/"
  const std::string& root() const { return root_; }

 private:
  // What was read of the journal. It has its own viewer, so its problems end with it.
  struct Reading {
    Reading(const Viewer& fresh, HistoryPlace place)
        : viewer(fresh), history(viewer, std::move(place)) {}
    ~Reading() noexcept {}

    Viewer viewer;
    KeptHistory history;
    std::optional<StateSections> state;
    TxId state_txid;
  };

  kj::Promise<Answer> answer(std::string path, std::string query) override;
  std::string host_advice() const override { return "use the address that the command printed"; }
  Task<Result<std::string>> page(std::string name, std::string query_text);
  Task<Result<std::string>> read_journal();
  Task<Result<void>> print_records(const BrowserQuery& query, TextSink& out);

  const Viewer viewer_;
  const HistoryPlace place_;
  const LinkedState state_;
  const std::string root_;
  Turns turns_;
  std::unique_ptr<Reading> reading_;
};

// The time of the comparison does not tell how much of a guess is right.
bool begins_with_secret(std::string_view path, std::string_view secret) {
  if (path.size() < secret.size()) return false;
  int difference = 0;
  for (std::size_t i = 0; i < secret.size(); ++i) difference |= path[i] ^ secret[i];
  return difference == 0;
}

PageService::Answer answer_of(Result<std::string> page) {
  if (page) return {200, "application/x-ndjson", std::move(*page)};
  unsigned code = 503;
  if (page.error().code() == ErrorCode::kInvalidArgument) code = 400;
  if (page.error().code() == ErrorCode::kNotFound) code = 404;
  return {.code = code, .body = page.error().text() + "\n"};
}

// The log of another state machine can be browsed too, but has no sections here.
void print_section_names(const KeptHistory& history, StateMachine& machine, JsonWriter& json) {
  json.begin_array();
  machine.reset();
  if (check_machine_fits(history, machine))
    for (const SectionInfo& section : StateSections(machine).list()) json.text(section.name);
  json.end_array();
}

BrowserPages::BrowserPages(const Viewer& viewer, HistoryPlace place, LinkedState state)
    : PageService(viewer.seams().clock, PageHosts()),
      viewer_(viewer),
      place_(std::move(place)),
      state_(std::move(state)),
      root_(fmt::format("/{}/", to_hex(viewer.seams().random.uuid()))) {
  CHECK(viewer.options().json && viewer.options().secrets == Secrets::kHide);
}

kj::Promise<PageService::Answer> BrowserPages::answer(std::string path, std::string query) {
  if (!begins_with_secret(path, root_)) return Answer{.code = 403, .body = host_advice() + "\n"};
  if (path == root_) return Answer{200, "text/html; charset=utf-8", browser_html()};
  return page(path.substr(root_.size()), std::move(query)).then([](Result<std::string> made) {
    return answer_of(std::move(made));
  });
}

Task<Result<std::string>> BrowserPages::page(std::string name, std::string query_text) {
  CO_ASSIGN_OR_RETURN(const BrowserQuery query, BrowserQuery::parse(query_text));
  const Turns::Turn turn = co_await turns_.take();
  if (name == "report") co_return co_await read_journal();
  if (reading_ == nullptr) CO_TRY(co_await read_journal());
  StringSink out;
  if (name == "records") {
    CO_TRY(co_await print_records(query, out));
  } else if (name == "log") {
    CO_TRY(co_await print_log_rows(reading_->history, query, out));
  } else if (name == "explain") {
    const ExplainQuestion question{query.keys, query.at, query.rows};
    CO_TRY(co_await explain_records(reading_->history, state_, question, out));
  } else {
    co_return fail(ErrorCode::kNotFound, "the pages are report, records, log and explain");
  }
  co_return out.text();
}

Task<Result<std::string>> BrowserPages::read_journal() {
  auto reading = std::make_unique<Reading>(viewer_, place_);
  StringSink lines;
  JsonWriter json(lines);
  CO_TRY(co_await write_report(reading->history, json));
  json.end_line();
  reading_ = std::move(reading);
  print_section_names(reading_->history, state_.machine, json);
  json.end_line();
  co_return lines.text();
}

Task<Result<void>> BrowserPages::print_records(const BrowserQuery& query, TextSink& out) {
  CO_ASSIGN_OR_RETURN(const TxId txid, co_await reading_->history.txid_at(query.at));
  if (!reading_->state || reading_->state_txid != txid) {
    reading_->state.reset();
    PastState past(reading_->history, state_.machine, txid);
    CO_TRY(co_await past.load(PastState::Base::kNewest));
    CO_TRY(co_await past.advance());
    reading_->state.emplace(state_.machine);
    reading_->state_txid = txid;
  }
  CO_ASSIGN_OR_RETURN(const StateSchema schema, StateSchema::of(state_.machine.schema()));
  co_return print_record_rows(*reading_->state, schema, txid, query, out);
}

// Listens on 127.0.0.1, prints the address, and serves until it is cancelled. Port 0: a free one.
Task<Result<void>> serve_history(Viewer& viewer, HistoryPlace place, const LinkedState& state,
                                 std::uint16_t port) {
  const Seams seams = viewer.seams();
  const LogWalk::OnDamage for_the_report = [](const Error&) {};
  CO_TRY(co_await LogWalk::open(seams, place.log, for_the_report));
  BrowserPages pages(viewer, place, state);
  const std::string address = fmt::format("127.0.0.1:{}", port);
  kj::Own<HttpServer> server;
  try {
    server = co_await HttpServer::open(seams.network, seams.clock, address, pages, seams.log);
  } catch (const kj::Exception& error) {
    co_return fail(ErrorCode::kIo, cause_of(error) + "; choose another --port");
  }
  viewer.out().write(fmt::format("http://127.0.0.1:{}{}\n", server->port(), pages.root()));
  viewer.note("open this address in a browser; Ctrl-C ends the server");
  co_await kj::Promise<void>(kj::NEVER_DONE);
  co_return ok();
}

}  // namespace

namespace {

struct HistoryRun {
  LinkedState state;
  ViewRun view;
  HistoryPlace place;
  LogMoment to;
  std::vector<std::string> keys;
  std::optional<std::uint64_t> last;
  std::string directory;
  bool debugs = false;
  std::uint16_t port = 0;
};

using HistoryWork = Task<Result<void>> (*)(KeptHistory&, const HistoryRun&);

Task<Result<void>> run_explain(KeptHistory& history, const HistoryRun& run) {
  CO_TRY(co_await history.open());
  const ExplainQuestion question{split_keys(run.keys, run.state.find), run.to, run.last};
  co_return co_await explain_records(history, run.state, question, history.viewer().out());
}

Task<Result<void>> run_replay(KeptHistory& history, const HistoryRun& run) {
  CO_TRY(co_await history.open());
  if (run.debugs) co_return co_await debug_transaction(history, run.state.machine, run.to);
  co_return co_await replay_to_image(history, run.state.machine, run.to, run.directory);
}

Task<Result<void>> run_report(KeptHistory& history, const HistoryRun& run) {
  CO_TRY(co_await print_report(history));
  if (run.view.output != "-") history.viewer().note("the report is in " + run.view.output);
  co_return ok();
}

Task<Result<void>> run_serve(KeptHistory& history, const HistoryRun& run) {
  return serve_history(history.viewer(), run.place, run.state, run.port);
}

Task<void> work_on_history(Viewer& viewer, HistoryWork work, const HistoryRun& run) {
  KeptHistory history(viewer, run.place);
  const Result<void> done = co_await work(history, run);
  if (!done) viewer.problem(done.error());
}

// Declares the commands. The parser keeps all that they need.
class HistoryCommands {
 public:
  HistoryCommands(CLI::App& app, Command& chosen, LinkedState state)
      : app_(app), chosen_(chosen), state_(std::move(state)) {}

  void add_all(const std::string& key_help) {
    add_explain(key_help);
    add_replay();
    add_report();
    add_serve();
  }

 private:
  void add_explain(const std::string& key_help) {
    begin("explain", "Show the transactions that made a record what it is", run_explain);
    command_->add_option("KEY", run_->keys, key_help + "; commas join several keys")
        ->required()
        ->expected(1)
        ->allow_extra_args(false)
        ->take_all()
        ->type_name("");
    add_moment("end at this moment");
    command_->add_option("--last", run_->last, "print only this many of the newest changes")
        ->type_name("N");
    command_->add_flag("--json", run_->view.options.json,
                       "print JSON, one change on each line, with its record and its transaction");
    add_filter_options(*command_, run_->view.options);
    add_place();
  }

  void add_replay() {
    begin("replay", "Write the state of a past moment as an image", run_replay);
    add_moment("the moment")->required();
    command_
        ->add_option("-o,--output", run_->directory,
                     "write the image into this new directory; default: replay-TXID")
        ->type_name("DIR");
    command_->add_flag("--json", run_->view.options.json, "print the result as JSON");
    command_
        ->add_flag("--debug", run_->debugs,
                   "write no image; stop a debugger before the last transaction, and apply that "
                   "transaction even if it is skipped")
        ->excludes("--output")
        ->excludes("--json");
    add_place();
  }

  void add_report() {
    begin("report", "Write one HTML file with epochs, checkpoints, rates, sizes and corruption",
          run_report);
    run_->view.options.json = true;
    run_->view.output = "varve-report.html";
    command_
        ->add_option("-o,--output", run_->view.output,
                     "make or overwrite this file; - is standard output")
        ->capture_default_str()
        ->type_name("FILE");
    add_place();
  }

  void add_serve() {
    begin("serve", "Show the state, its past and the log to a browser on this machine", run_serve);
    run_->view.options.json = true;
    command_->add_option("--port", run_->port, "listen at this port; default: a free one")
        ->type_name("PORT");
    add_place();
  }

  void begin(const std::string& name, const std::string& description, HistoryWork work) {
    command_ = app_.add_subcommand(name, description);
    run_ = std::make_shared<HistoryRun>(HistoryRun{state_});
    command_->final_callback([run = run_, work, &chosen = chosen_] {
      run->view.options.paths = {run->place.log};
      const ViewWork view = [run, work](Viewer& viewer) {
        return work_on_history(viewer, work, *run);
      };
      chosen = [run, view] { return run_view(run->view, view); };
    });
  }

  CLI::Option* add_moment(const std::string& what) {
    const auto parse = [run = run_](const CLI::results_t& words) {
      const Result<LogMoment> moment = parse_moment(words.back());
      if (!moment) throw CLI::ValidationError("--to", moment.error().text());
      run->to = *moment;
      return true;
    };
    return command_
        ->add_option("--to", parse,
                     what + ": a txid, a time such as 2026-03-01T08:00 (UTC), or end")
        ->type_name("TXID|TIME");
  }

  void add_place() {
    command_
        ->add_option("JOURNAL", run_->place.log,
                     "a directory, or a journal's address: file:///DIR, shared:///DIR, "
                     "quorum://HOST:PORT,.../NAME, zk://, s3:// or hdfs://")
        ->required()
        ->type_name("");
    command_
        ->add_option("--images", run_->place.images,
                     "the images of the journal, when they are not with its log")
        ->type_name("DIR");
    TlsFiles& tls = run_->view.tls;
    add_tls_options(*command_, tls.certificate, tls.key, tls.authorities);
  }

  CLI::App& app_;
  Command& chosen_;
  const LinkedState state_;
  CLI::App* command_ = nullptr;  // that is being declared
  std::shared_ptr<HistoryRun> run_;
};

}  // namespace

void add_history_commands(CLI::App& app, Command& chosen) {
  const auto state = std::make_shared<RmState>();  // lives as long as its finder
  const RecordFinder find = [state](std::string_view key) { return find_rm_record(*state, key); };
  HistoryCommands(app, chosen, {*state, find}).add_all(kRmKeyForms);
}

int history_main(int argc, char** argv, StateMachine& state, RecordFinder find) {
  std::signal(SIGPIPE, SIG_IGN);  // a closed pipe shows as an error of the write
  CLI::App app("Looks into the past of a journal.", argc > 0 ? argv[0] : "history");
  app.require_subcommand(1);
  Command chosen;
  HistoryCommands(app, chosen, {state, std::move(find)}).add_all("the key of a record");
  return parse_and_run(app, chosen, argc, argv);
}

}  // namespace varve
