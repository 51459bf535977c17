// Which log a candidate continues: protocol R11 and R12. A pure function.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/quorum/rules/pair_rule.h"
#include "journal/wire/wire.h"

namespace varve {

// What one member answered when it promised.
struct PromiseAnswer {
  std::string address;
  wire::CopyState state;
  bool left_out = false;  // its frames could not be had
};

struct LogChoice {
  std::size_t best = 0;           // index into the answers
  Configuration configuration;    // of the best log
  LogPosition highest_committed;  // among all answers
};

// Of the ends of two logs: by the epoch, then by the txid.
bool is_better_log(const LogPosition& a, const LogPosition& b);

// The choice, when the certain answers make a majority of the voters that the best log's
// configuration names; nullopt: wait for more. The winner of a verdict is such a majority (R55).
// kDamaged: the chosen log ends below what an answer knows to be committed.
Result<std::optional<LogChoice>> choose_log(const std::vector<PromiseAnswer>& answers,
                                            const BallotVerdict& verdict = {});

}  // namespace varve
