// Prints the bars of a histogram: for a terminal, as JSON Lines, or as a picture.
#pragma once

#include <string>
#include <vector>

#include "base/text/output.h"
#include "tools/image/histogram.h"

namespace varve {

void print_bars(const std::string& title, const std::vector<Bar>& bars, TextSink& out);
void print_bars_as_json(const std::vector<Bar>& bars, TextSink& out);
void print_bars_as_svg(const std::string& title, const std::vector<Bar>& bars, TextSink& out);

}  // namespace varve
