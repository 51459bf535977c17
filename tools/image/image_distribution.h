// `varve image distribution SECTION`: counts records by their size, or by the value of a field.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/image/histogram.h"
#include "tools/view/viewer.h"

namespace varve {

struct DistributionOptions {
  std::string section;
  std::string field;  // empty: the size of the record
  HistogramOptions histogram;
  bool svg = false;
};

Task<Result<void>> image_distribution(Viewer& viewer, DistributionOptions options);

}  // namespace varve
