// One page of a table of `varve serve`, as JSON Lines. Secrets are hidden, also from the filter.
#pragma once

#include "tools/history/browser_query.h"
#include "tools/history/kept_history.h"
#include "tools/history/state_schema.h"
#include "tools/history/state_sections.h"

namespace varve {

// Prints {"txid":N,"records":[...],"matches":N}. Errors: kNotFound for an unknown section.
Result<void> print_record_rows(const StateSections& state, const StateSchema& schema, TxId txid,
                               const BrowserQuery& query, TextSink& out);

// Prints lines as `varve log cat --json` does, with the names of their operations.
Task<Result<void>> print_log_rows(KeptHistory& history, const BrowserQuery& query, TextSink& out);

}  // namespace varve
