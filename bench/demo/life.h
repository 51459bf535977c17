// One life of the demo's resource manager. It recovers, reports its state, and continues the
// sequence until it is killed or done.
//
// It talks to the judge in lines: it prints "recovered ..." (see LifeReport), reads "go <position>
// <killed by>", and prints "finished" after a clean close. It submits nothing behind <killed by>,
// unless that is 0. It writes the positions of the last submitted and the last acknowledged
// transaction to the shared counters.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bench/demo/demo_options.h"
#include "bench/demo/state_hash.h"
#include "varve/error.h"

namespace varve {

struct LifeReport {
  StateHash hash;
  std::uint64_t applications = 0;
  std::uint64_t attempts = 0;
  std::uint64_t image_txid = 0;
  std::uint64_t replayed = 0;
  std::uint64_t recovery_us = 0;
};

std::string to_line(const LifeReport& report);
std::optional<LifeReport> parse_life_report(std::string_view line);

Result<void> run_life(const DemoLifeOptions& options);

}  // namespace varve
