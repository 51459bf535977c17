#include "tools/admin/lease_option.h"

#include <fmt/format.h>

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "journal/lease_setting.h"

namespace varve {
namespace {

Result<std::chrono::milliseconds> parse_lease(const std::string& text) {
  std::uint32_t number = 0;
  const char* end = text.data() + text.size();
  const auto [behind, error] = std::from_chars(text.data(), end, number);
  const std::string_view unit(behind, end);
  const std::int64_t unit_ms = unit == "ms" ? 1 : unit == "s" ? 1000 : unit == "m" ? 60'000 : 0;
  if (error != std::errc() || unit_ms == 0)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("\"{}\" is no whole number with a unit, like 1500ms, 10s or 2m", text));
  const std::chrono::milliseconds lease(number * unit_ms);
  TRY(check_lease(lease));
  return lease;
}

}  // namespace

CLI::Option* add_lease_option(CLI::App& command, std::chrono::milliseconds& lease) {
  const auto take = [&lease](const CLI::results_t& words) {
    const auto parsed = parse_lease(words.back());
    if (!parsed) throw CLI::ValidationError("--lease", parsed.error().text());
    lease = *parsed;
    return true;
  };
  return command
      .add_option("--lease", take,
                  "a silent leader is replaced after this time: 300ms to 5m; a journal without "
                  "this setting has 2s")
      ->type_name("TIME");
}

}  // namespace varve
