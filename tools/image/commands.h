// `varve image delimited SECTION`: prints chosen fields of each record, as a table for other
// programs.
#pragma once

#include <string>
#include <vector>

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

struct DelimitedOptions {
  std::string section;
  std::vector<std::string> columns;  // empty: the root's fields
  std::string delimiter = "\t";
  bool no_header = false;
  bool raw = false;  // control characters and formulas stay as they are
};

// Cells are quoted as RFC 4180 says. The values of a list stand in one cell, with commas between
// them.
Task<Result<void>> image_delimited(Viewer& viewer, DelimitedOptions options);

}  // namespace varve
