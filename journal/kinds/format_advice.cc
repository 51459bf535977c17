#include "journal/kinds/format_advice.h"

#include <fmt/format.h>

#include "base/shell_word.h"
#include "journal/kinds/journal_kind.h"

namespace varve {

// The check comes first, because a format would hide a journal whose volume is not mounted.
std::string format_advice(const JournalUrl& url, const Options& options) {
  // A command that opens a journal has no address in its options, and wants no new journal.
  if (options.journal.empty()) return "check the address";
  const KindTraits traits = kind_of(url).traits();
  std::string command = "varve journal format " + shell_word(options.journal);
  // A store keeps the election timeout that it gets at the format.
  if (!traits.has_files && !traits.has_nodes && options.store_lease.count() > 0)
    command += fmt::format(" --election-timeout {}ms", options.store_lease.count());
  return fmt::format(
      "if a journal should be there, check the address{}; to make a new one, run `{}`",
      traits.has_files || traits.has_nodes ? " and the mounts" : "", command);
}

}  // namespace varve
