#include "tools/history/browser_pages.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/uuid.h"
#include "journal/health/http_server.h"
#include "tools/history/browser_rows.h"
#include "tools/history/journal_report.h"
#include "tools/history/page_html.h"
#include "tools/history/past_state.h"

namespace varve {

namespace {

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

}  // namespace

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
  return kj::Promise<Result<std::string>>(page(path.substr(root_.size()), std::move(query)))
      .then([](Result<std::string> made) { return answer_of(std::move(made)); });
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

}  // namespace varve
