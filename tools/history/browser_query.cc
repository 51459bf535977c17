#include "tools/history/browser_query.h"

#include <fmt/format.h>
#include <kj/encoding.h>

#include <algorithm>

#include "base/result.h"
#include "base/text_parts.h"
#include "varve/detail/key_text.h"

namespace varve {

namespace {

Result<void> set_parameter(std::string_view name, const std::string& value, BrowserQuery& query) {
  std::uint64_t number = 0;
  const bool is_number = detail::read_key(value, number);
  if (name == "section") {
    query.section = value;
  } else if (name == "key") {
    query.keys.push_back(value);
  } else if (name == "where") {
    ASSIGN_OR_RETURN(query.where, Filter::parse(value));
  } else if (name == "at") {
    ASSIGN_OR_RETURN(query.at, parse_moment(value));
  } else if (name == "from") {
    ASSIGN_OR_RETURN(query.from, parse_moment(value));
  } else if (name == "skip" && is_number) {
    query.skip = number;
  } else if (name == "rows" && is_number && number <= BrowserQuery::kRowsMax) {
    query.rows = number;
  } else {
    return fail(ErrorCode::kInvalidArgument, fmt::format("no page takes {}={}", name, value));
  }
  return ok();
}

}  // namespace

Result<BrowserQuery> BrowserQuery::parse(std::string_view text) {
  BrowserQuery query;
  while (!text.empty()) {
    std::string_view rest = take_until(text, "&");
    const std::string_view name = take_until(rest, "=");
    const kj::String value = kj::decodeWwwForm(kj::arrayPtr(rest.data(), rest.size()));
    TRY(set_parameter(name, {value.cStr(), value.size()}, query));
  }
  return query;
}

}  // namespace varve
