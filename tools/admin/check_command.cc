#include "tools/admin/check_command.h"

#include <fmt/format.h>

#include "journal/journal_url.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"
#include "varve/store_check.h"

namespace varve {
namespace {

void check_and_print(JournalConsole& console, const StoreAddress& address) {
  console.step("checking " + to_string(address));
  for (const StoreCheck& check : check_store(to_string(address))) {
    if (check.result)
      console.step("ok: " + check.rule);
    else if (check.result.error().code() == ErrorCode::kRefused)
      console.problem(check.result.error().within(fmt::format("not true: \"{}\"", check.rule)));
    else
      console.problem(check.result.error());
  }
}

}  // namespace

Task<void> journal_check(JournalConsole& console) {
  const auto address = parse_archived_store_address(console.asked().journal);
  if (!address) {
    const Result<JournalUrl> journal = parse_journal_url(console.asked().journal);
    if (journal && (kind_of(*journal).traits().has_nodes || kind_of(*journal).traits().has_files))
      console.problem("this command tests a store; `varve doctor` checks this kind of journal");
    else
      console.problem(address.error());
    co_return;
  }
  check_and_print(console, address->store);
  if (const auto& archive = address->archive) check_and_print(console, *archive);
}

}  // namespace varve
