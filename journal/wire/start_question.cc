#include "journal/wire/start_question.h"

#include <utility>

#include "base/result.h"
#include "journal/wire/node_connection.h"

namespace varve {

Task<Result<void>> ask_about_start(Seams seams, std::string address, JournalIdentity journal,
                                   std::chrono::nanoseconds patience) {
  wire::Open open = wire::Open::of(journal, wire::OpenReadImage{TxId()});
  CO_TRY(co_await open_connection(seams, std::move(address), std::move(open), patience));
  co_return ok();
}

}  // namespace varve
