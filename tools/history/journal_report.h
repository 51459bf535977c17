// `varve report PLACE`: the life of a journal on one page. It needs no state machine, and holds no
// value of any transaction or record.
#pragma once

#include <string>

#include "tools/history/kept_history.h"

namespace varve {

// Opens the history, verifies its log and its images, and returns all figures as one JSON object.
// Damage is a part of the result, and a problem of the viewer.
// Precondition: the viewer's options ask for JSON, and their only path is the history's log.
Task<Result<std::string>> report_json(KeptHistory& history);

// Prints the same as one HTML file.
Task<Result<void>> print_report(KeptHistory& history);

}  // namespace varve
