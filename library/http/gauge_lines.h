// Checks the lines that a program gives for /metrics. Prometheus refuses a whole page for one wrong
// line, and Varve's own alerts would then get no data.
#pragma once

#include <string>
#include <string_view>

namespace varve {

struct SoundGauges {
  std::string text;   // each line ends with a line feed
  std::string wrong;  // the first line that is left out; empty: none is
};

// Leaves out each line that is malformed, or that has the name of one of Varve's own metrics.
SoundGauges sound_gauges_in(std::string_view lines);

}  // namespace varve
