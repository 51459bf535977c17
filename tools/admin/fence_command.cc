#include "tools/admin/fence_command.h"

#include <fmt/format.h>

#include "base/real/host_name.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "journal/admin/fencing.h"
#include "journal/admin/shared_fencing.h"

namespace varve {

namespace {

void print_json(JournalConsole& console, const Fenced& fenced) {
  JsonWriter json(console.out());
  json.begin_object();
  json.field("epoch", fenced.epoch.value);
  json.field("ended_epoch", fenced.highest.value);
  json.field("last_txid", fenced.end.txid.value);
  json.end_object();
  json.end_line();
}

Task<Result<Fenced>> take_epoch(Seams seams, JournalUrl url) {
  if (url.kind == JournalUrl::Kind::kShared)
    co_return co_await fence_shared(seams, std::move(url.path));
  std::string host = host_name();
  co_return co_await fence_quorum(seams, std::move(url), "varve journal fence", std::move(host),
                                  CandidacyOptions());
}

Task<Result<void>> fence(JournalConsole& console) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, typed_journal_of_many(console.asked().journal));
  const bool shared = url.kind == JournalUrl::Kind::kShared;
  CO_ASSIGN_OR_RETURN(const Fenced fenced, co_await take_epoch(console.seams(), std::move(url)));
  if (console.json()) {
    print_json(console, fenced);
    co_return ok();
  }
  console.step(fmt::format("epoch {} is taken: {}", fenced.epoch.value,
                           shared
                               ? "no older writer can acknowledge a transaction any more"
                               : "a majority of the voters refuses all older writers from now on"));
  console.step(fenced.highest.value == 0
                   ? std::string("no writer came before it")
                   : fmt::format("fenced: epoch {} and all older ones; the log ends at txid {}",
                                 fenced.highest.value, fenced.end.txid.value));
  co_return ok();
}

}  // namespace

Task<void> journal_fence(JournalConsole& console) {
  const Result<void> done = co_await fence(console);
  if (!done) console.problem(done.error());
}

}  // namespace varve
