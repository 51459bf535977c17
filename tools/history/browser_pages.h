// `varve serve JOURNAL`: the pages for browsing a journal's state, its past and its log.
//
// Other users of the machine can reach a port on loopback, also when they may not read the files.
// Therefore all pages are below a random path, which only the caller is told.
//
// Owns:    the history as the newest request for `report` found it, and one frozen state.
// Threads: the event loop's. Requests take turns, because they share the state machine.
// Errors:  the client gets the text of an error, and the server goes on.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/turns.h"
#include "journal/health/page_service.h"
#include "tools/history/browser_query.h"
#include "tools/history/explain.h"
#include "tools/history/state_sections.h"

namespace varve {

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

// Listens on 127.0.0.1, prints the address, and serves until it is cancelled. Port 0: a free one.
Task<Result<void>> serve_history(Viewer& viewer, HistoryPlace place, const LinkedState& state,
                                 std::uint16_t port);

}  // namespace varve
