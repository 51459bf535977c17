// The fields of a record, as a filter asks for them.
#pragma once

#include "library/json/record_printer.h"
#include "tools/view/filter.h"

namespace varve {

// It adds no field that the printer hides.
Result<void> add_values(const RecordPrinter& printer, Bytes record, const Filter& filter,
                        FilterSubject& subject);

}  // namespace varve
