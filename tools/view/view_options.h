// The options of a viewer.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "library/json/record_printer.h"
#include "tools/view/filter.h"
#include "varve/types.h"

namespace varve {

struct ViewOptions {
  std::vector<std::string> paths;
  bool json = false;
  Secrets secrets = Secrets::kHide;
  TxId from;  // `from` and `to` are included
  TxId to{std::numeric_limits<std::uint64_t>::max()};
  // The same as times. The run of a viewer turns them into txids: see time_range.h.
  std::optional<std::uint64_t> from_wall_us;
  std::optional<std::uint64_t> to_wall_us;

  Filter where;
  // Chooses transactions by their printed text; empty: all.
  std::function<bool(const std::string&)> matches;
  bool recover = false;  // a log is read on behind damage

  std::vector<std::string> rules;           // about an image's sections, see viewers.md
  std::uint64_t key_bytes_max = 32u << 20;  // memory for the keys of an image's records

  bool wants(TxId txid) const { return from <= txid && txid <= to; }
};

}  // namespace varve
