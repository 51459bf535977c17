#include "tools/admin/redundancy_printer.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "journal/quorum/commit_rule.h"

namespace varve {
namespace {

std::string one_copy_line(const Redundancy& journal, const Member& alone) {
  const Configuration& configuration = journal.configuration;
  std::string line = fmt::format("ONE COPY: {} {} alone since {}Z (txid {}), and {}", alone.address,
                                 journal.is_sound(alone) ? "goes on" : "was",
                                 to_utc(configuration.alone_since_us).substr(0, 19),
                                 configuration.alone_since.value,
                                 journal.is_sound(alone) ? "must not fail" : "is away");
  for (const Member& member : configuration.members)
    if (member.disk != alone.disk)
      line += fmt::format("; {} {}", member.address,
                          journal.is_sound(member) ? "must catch up" : "is away");
  return line;
}

std::string pair_line(const Redundancy& journal) {
  for (const Member& member : journal.configuration.members)
    if (member.role != MemberRole::kLearner && !journal.is_sound(member))
      return fmt::format("ONE COPY: of two voters, {} is away or cannot vote", member.address);
  const std::optional<std::string> why = journal.why_no_voter_may_fail();
  return why ? "two copies, but NO NODE MAY FAIL now: " + *why
             : "two copies and an arbiter: either node may fail";
}

}  // namespace

void print_redundancy(TextSink& out, const Redundancy& journal) {
  if (const std::optional<std::string> split = journal.split_brain())
    out.write(escaped("SPLIT BRAIN: " + *split) + "\n");
  else if (const Member* alone = journal.lone_copy())
    out.write(escaped(one_copy_line(journal, *alone)) + "\n");
  else if (journal.is_pair_with_arbiter())
    out.write(escaped(pair_line(journal)) + "\n");
}

void write_redundancy(JsonWriter& json, const Redundancy& journal) {
  const std::optional<std::string> why = journal.why_no_voter_may_fail();
  json.field("voters", std::uint64_t{voters_of(journal.configuration)});
  json.key("one_copy");
  json.boolean(journal.lone_copy() != nullptr);
  json.field("one_copy_since_txid", journal.configuration.alone_since.value);
  json.field("one_copy_since_us", journal.configuration.alone_since_us);
  json.key("survives_failure");
  json.boolean(!why);
  json.field("survival_problem", why.value_or(""));
  json.field("split_brain", journal.split_brain().value_or(""));
}

}  // namespace varve
