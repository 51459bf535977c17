// Finds the mistakes in a filter that would give a wrong answer without a word: a name that nothing
// has, a secret field, and a value that its field can never hold.
//
// The caller adds all that the filter will meet. A comparison is good when one of them fits it, so
// a log may hold several schemas.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "fsimage/image_reader.h"
#include "library/json/record_printer.h"
#include "tools/view/filter.h"

namespace varve {

class FilterCheck {
 public:
  explicit FilterCheck(const Filter& filter);

  // Adds txid, epoch, time, kind, and the fields. nullptr: the transactions have no fields.
  void add_transactions(const RecordPrinter* transactions);
  // Adds section, txid, epoch, and the fields of the section with this name, or else of all.
  void add_image(const ImageReader& image, Secrets secrets, std::string_view section = {});
  void add_fields(const RecordPrinter& records);

  // Errors: kInvalidArgument for the first comparison that fits nothing.
  Result<void> result() const;

 private:
  struct Asked {
    std::shared_ptr<const FilterNode> node;
    bool fits = false;
    std::string mistake;  // empty: nothing has its name so far
  };

  // `mistake_of` returns an empty text for a comparison that fits.
  template <typename MistakeOf>
  void add_name(std::string_view name, MistakeOf mistake_of);
  void add_names(std::string_view name, const std::vector<std::string>& values);
  void add_positions();
  void add_struct(const RecordPrinter& records, capnp::StructSchema type, bool hidden);
  void accept_all();

  std::vector<Asked> asked_;
  std::vector<std::string> names_;  // all that were added
  std::vector<std::string> kinds_;
};

// Checks a filter against the schemas in these logs, and reads them only until it is good. A log
// that cannot be read is no error here: the command that reads it says why.
Task<Result<void>> check_log_filter(Seams seams, std::vector<std::string> places, Filter filter,
                                    Secrets secrets);

// Checks a filter against one image, as FilterCheck::add_image() does.
Result<void> check_image_filter(const Filter& filter, const ImageReader& image, Secrets secrets,
                                std::string_view section = {});

}  // namespace varve
