// Tells the user of a start that finds no journal what to do.
#pragma once

#include <string>

#include "journal/journal_url.h"
#include "varve/engine.h"

namespace varve {

// The end of an error's text. It has the whole command that formats the journal of these options.
std::string format_advice(const JournalUrl& url, const Options& options);

}  // namespace varve
