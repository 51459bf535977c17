#include "tools/admin/election_timeout_option.h"

#include <string>

#include "base/result.h"
#include "base/text/units.h"
#include "journal/lease_setting.h"

namespace varve {
namespace {

Result<std::chrono::milliseconds> parse_lease(const std::string& text) {
  ASSIGN_OR_RETURN(const std::chrono::milliseconds lease, parse_duration(text));
  TRY(check_lease(lease));
  return lease;
}

}  // namespace

CLI::Option* add_election_timeout_option(CLI::App& command, std::chrono::milliseconds& lease) {
  const auto take = [&lease](const CLI::results_t& words) {
    const auto parsed = parse_lease(words.back());
    if (!parsed) throw CLI::ValidationError("--election-timeout", parsed.error().text());
    lease = *parsed;
    return true;
  };
  return command
      .add_option("--election-timeout", take,
                  "a silent leader is replaced after this time: 300ms to 5m; a journal without "
                  "this setting has 2s")
      ->type_name("TIME");
}

}  // namespace varve
