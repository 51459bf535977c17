// The commands of `varve image`.
#pragma once

#include <string>
#include <vector>

#include "base/task.h"
#include "tools/image/histogram.h"
#include "tools/view/viewer.h"

namespace varve {

// `varve image cat`: prints every record of an image, in order, one line each.
// When the path is a directory: its newest image.
// --json: {"section":"applications","record":{...}}.
Task<void> image_cat(Viewer& viewer);

// `varve image check`: finds what is wrong with a state although every digest holds.
// Prints each record that does not fit its schema, repeats a key, refers to a record that is not
// there, or is in an impossible state. Errors: kDamaged when there is one.
Task<Result<void>> image_check(Viewer& viewer);

// `varve image delimited SECTION`: prints chosen fields of each record, as a table for other
// programs.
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

// `varve image diff A B`: prints the records that were added, removed or changed, by section.
// Of two places; of a directory the newest image counts. In a section without a key a changed
// record shows as removed and added. --json prints a changed record in both forms.
Task<void> image_diff(Viewer& viewer);

// `varve image distribution SECTION`: counts records by their size, or by the value of a field.
struct DistributionOptions {
  std::string section;
  std::string field;  // empty: the size of the record
  HistogramOptions histogram;
  bool svg = false;
};

Task<Result<void>> image_distribution(Viewer& viewer, DistributionOptions options);

// `varve image export`: prints all that `varve image import` needs to write the same file again.
// Of a directory: its newest image in --from .. --to. --where chooses records.
Task<Result<void>> image_export(Viewer& viewer);

// `varve image get KEY`: prints one record.
// `key`: "SECTION/KEY", or YARN's name of an application or attempt. Where no rule names a key, the
// first field is the key. Errors: kNotFound.
Task<Result<void>> image_get(Viewer& viewer, std::string key);

// `varve image stat`: prints namespace, txid and contents of images, from their heads and tables of
// contents.
// --json: one object for each image.
Task<void> image_stat(Viewer& viewer);

// `varve image verify`: checks every byte of images.
// Prints a line for each image and a summary; --json: an object for each image.
Task<void> image_verify(Viewer& viewer);

}  // namespace varve
