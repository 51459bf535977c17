#include <fmt/format.h>

#include "base/real/host_name.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "journal/kinds/journal_kind.h"
#include "journal/shared/shared_journal.h"
#include "tools/admin/commands.h"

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

// Runs a term without transactions. Its first record commits all frames before it (R13).
Task<Result<void>> commit_tail(Seams seams, JournalUrl url, Fenced& fenced) {
  const KindTraits traits = kind_of(url).traits();
  kj::Own<Journal> journal;
  if (traits.has_nodes) {
    const QuorumOptions options;
    CO_ASSIGN_OR_RETURN(journal, co_await QuorumJournal::open(seams, url, options));
  } else if (traits.has_files) {
    const LocalLogOptions small{.segment_bytes = 1u << 20, .disk_reserve_bytes = 0};
    const RollPolicy roll;
    CO_ASSIGN_OR_RETURN(journal, co_await SharedJournal::open(seams, url.path, small, roll));
  } else {
    co_return ok();  // the fence of a store is such a term
  }
  WriterClaim claim;
  claim.name = "varve journal fence";
  claim.host = host_name();
  claim.is_command = true;
  CO_ASSIGN_OR_RETURN(kj::Own<JournalWriter> writer, co_await journal->become_writer(claim));
  fenced.epoch = writer->epoch();
  fenced.end = writer->committed();
  const Result<void> closed = co_await writer->close();
  if (!closed && closed.error().code() != ErrorCode::kFenced) co_return closed;
  co_return co_await journal->close();
}

Task<Result<void>> fence(JournalConsole& console) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, typed_journal_of_many(console.asked().journal));
  std::string host = host_name();
  CO_ASSIGN_OR_RETURN(
      Fenced fenced,
      co_await kind_of(url).fence(console.seams(), url, "varve journal fence", std::move(host)));
  if (console.asked().commit) CO_TRY(co_await commit_tail(console.seams(), url, fenced));
  if (console.json()) {
    print_json(console, fenced);
    co_return ok();
  }
  console.step(fmt::format("epoch {} is taken: {}", fenced.epoch.value, fenced.effect));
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
