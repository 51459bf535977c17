// Prints the answers about a state as JSON, for the HTTP interface and for `varve state`.
// Precondition of each function: the question has asked for a form with JSON.
#pragma once

#include "base/text/json_writer.h"
#include "varve/changes.h"
#include "varve/record_page.h"

namespace varve {

void write_json(const MapList& list, JsonWriter& json);
void write_json(const KeyedRecord& record, JsonWriter& json);
void write_json(const RecordPage& page, JsonWriter& json);
void write_json(const TransactionChanges& transaction, JsonWriter& json);
void write_json(const ChangeBatch& batch, JsonWriter& json);

}  // namespace varve
