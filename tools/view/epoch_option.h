// The option --epoch-above of the commands that make a journal from a copy.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>

#include "editlog/format/sealed_text.h"
#include "journal/epoch_floor.h"

namespace varve {

inline void add_epoch_above(CLI::App& command, Epoch& above) {
  const auto parse = [&above](const CLI::results_t& words) {
    above.value = parse_decimal<std::uint64_t>(words.back()).value_or(UINT64_MAX);
    return above <= kEpochFloorMax;
  };
  command
      .add_option("--epoch-above", parse,
                  "the highest epoch that the original journal can have used; default: the "
                  "milliseconds since 1970")
      ->type_name("EPOCH");
}

}  // namespace varve
