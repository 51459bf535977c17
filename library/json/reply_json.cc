#include "library/json/reply_json.h"

#include <vector>

#include "base/bytes.h"
#include "base/text/utf8.h"
#include "library/records/canonical_form.h"

namespace varve {

void write_reply_data(const Reply& reply, JsonWriter& json) {
  std::string_view rest = reply.data;
  while (!rest.empty() && utf8_length(rest) > 0) rest.remove_prefix(utf8_length(rest));
  json.key(rest.empty() ? "data" : "data_hex");
  if (rest.empty())
    json.text(reply.data);
  else
    json.hex(as_bytes(reply.data));
}

bool write_reply_fields(const RecordPrinter& type, const Reply& reply, JsonWriter& json) {
  const Bytes data = as_bytes(reply.data);
  const std::vector<std::byte> aligned(data.begin(), data.end());
  return canonical_form_of(aligned) && type.print(aligned, json).has_value();
}

}  // namespace varve
