// A record in an export: as fields that people can edit, and so that the same bytes come back.
//
//   "record":{...}                     the fields give the bytes in canonical form
//   "record":{...},"layout":"plain"    the same in RecordLayout::kPlain
//   "record":{...},"bytes":"..."       the fields do not give the bytes; these count until the
//   fields
//                                      are edited
//   "bytes":"..."                      no schema fits the record, or no import takes its fields
#pragma once

#include <string>

#include "editlog/format/frame.h"
#include "library/json/element.h"
#include "library/json/record_printer.h"

namespace varve {

// `schema` hides no field; nullptr: there is none. `json` is inside an object.
void export_record(const RecordPrinter* schema, Bytes record, JsonWriter& json);

// Errors: kInvalidArgument.
Result<std::string> import_record(const RecordPrinter* schema, const Element& entry);

// The schema of a control frame's transaction. Precondition: kind is not kData.
RecordPrinter control_schema(FrameKind kind);

// Errors: the schema marks secrets, and the user has not asked for them.
Result<void> allow_export(bool has_secrets, Secrets secrets);

}  // namespace varve
