#include "library/state_reads/change_cursor.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/digest.h"
#include "base/fields.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "library/json/element.h"

namespace varve {
namespace {

// Readers store their cursors, so this is a format: docs/internals/formats.md.
constexpr std::uint64_t kCursorVersion = 1;

}  // namespace

Result<ChangeCursor> ChangeCursor::of_text(std::string_view text) {
  const std::string bytes = bytes_from_hex(trimmed(text)).value_or("");
  FieldReader outer(bytes);
  const std::uint64_t digest = outer.number();
  const std::string_view fields = outer.bytes();
  FieldReader in(fields);
  const bool is_known = in.number() == kCursorVersion;
  ChangeCursor cursor{TxId{in.number()}, in.number(), in.number(), in.number() != 0};
  if (in.has_more()) cursor.copy = {std::string(in.bytes()), std::string(in.bytes())};
  if (is_known && in.is_complete() && outer.is_complete() &&
      digest == keyed_digest_of(as_bytes(fields), 0))
    return cursor;
  return fail(ErrorCode::kInvalidArgument,
              "cursor: expected the whole cursor of an earlier answer, or none to start over");
}

std::string ChangeCursor::text() const {
  FieldWriter out;
  out.number(kCursorVersion).number(txid.value).number(checksum).number(choice).number(is_behind);
  if (copy) out.bytes(copy->map).bytes(copy->position);
  const std::string fields = out.take();
  return hex_of(as_bytes(out.number(keyed_digest_of(as_bytes(fields), 0)).bytes(fields).take()));
}

std::uint64_t ChangeCursor::choice_of(std::vector<std::string> maps) {
  std::ranges::sort(maps);
  maps.erase(std::ranges::unique(maps).begin(), maps.end());
  std::uint64_t digest = 0;
  for (const std::string& map : maps) digest = keyed_digest_of(as_bytes(map), digest);
  return digest;
}

Result<void> ChangeCursor::check(const ChangeRing::Extent& ring, std::uint64_t its_choice) const {
  if (choice != its_choice)
    return fail(ErrorCode::kExpired, "the cursor is of another choice of maps");
  if (txid < ring.complete_after)
    return fail(ErrorCode::kExpired,
                fmt::format("the cursor is at txid {}, and this replica has only the changes "
                            "after txid {} (changes_bytes_max)",
                            txid.value, ring.complete_after.value));
  return ok();
}

}  // namespace varve
