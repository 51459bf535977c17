// The reply to a transaction, a query or a call, as JSON.
#pragma once

#include "base/text/json_writer.h"
#include "library/json/record_printer.h"
#include "varve/state_machine.h"

namespace varve {

// Writes the field "data", or "data_hex" if the data is not UTF-8.
void write_reply_data(const Reply& reply, JsonWriter& json);
// Writes the data as one value. False: it is no record of that type, and nothing is written.
bool write_reply_fields(const RecordPrinter& type, const Reply& reply, JsonWriter& json);

}  // namespace varve
