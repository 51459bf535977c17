// For ServiceOptions::gauges.
//
//   varve::gauge_line("job_cores", {{"name", job.getName().cStr()}}, job.getCores())
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace varve {

// One line in the text format of Prometheus, with its line feed. The value of a label may be any
// text: this function escapes it, and replaces each byte that is no UTF-8 with a question mark. A
// control character other than a line feed becomes a text such as \u001b.
std::string gauge_line(std::string_view name,
                       const std::vector<std::pair<std::string_view, std::string_view>>& labels,
                       double value);

}  // namespace varve
