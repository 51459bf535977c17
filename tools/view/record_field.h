// Prints a record inside a line of JSON: as an object of its fields, or as a string of its bytes
// when no schema describes them.
#pragma once

#include "base/text/json_writer.h"
#include "library/json/record_printer.h"

namespace varve {

// `printer`: uses the file's schema; nullptr: the file has no usable one.
// `opaque`: the file declares its records to be plain bytes. Other records that cannot be decoded
// may hold secrets, and are hidden when `secrets` says so. Returns false when the record should
// have had fields but could not be decoded.
bool print_record_field(const RecordPrinter* printer, bool opaque, Secrets secrets, Bytes record,
                        JsonWriter& json);

// Prints plain bytes for people: a text as an object with the field `text`, an entry of Java's maps
// by its parts, and all else in hex. The output of --json keeps the hex, which scripts decode.
void print_readable_bytes(Bytes record, JsonWriter& json);

}  // namespace varve
