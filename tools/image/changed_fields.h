// Says in which fields two forms of a record differ.
#pragma once

#include <string>

#include "tools/view/record_printer.h"

namespace varve {

// `state: "running" -> "failed", context.tags[1]: none -> "etl"`. Each form has its own schema.
std::string changed_fields(const RecordPrinter& old_schema, Bytes old_record,
                           const RecordPrinter& new_schema, Bytes new_record);

}  // namespace varve
