#include "journal/node/member_names.h"

#include <chrono>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/host_port.h"
#include "base/known_addresses.h"
#include "editlog/format/control.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kMemberNamesInterval = std::chrono::seconds(1);

void prepare_names(KnownAddresses& known, const std::string& encoded_configuration) {
  const Result<Configuration> configuration = decode_configuration(as_bytes(encoded_configuration));
  if (!configuration) return;
  for (const Member& member : configuration->members) {
    const std::optional<HostPort> address = parse_host_port(member.address);
    if (address && !address->is_ip_address() && !address->is_loopback())
      known.prepare(address->host);
  }
}

}  // namespace

Task<void> keep_knowing_members(Seams seams, HostedJournals& journals) {
  KnownAddresses* known = KnownAddresses::of(seams.network);
  if (known == nullptr) co_return;
  while (true) {
    for (auto& [name, journal] : journals.all())
      prepare_names(*known, journal.copy().log()->configuration().bytes);
    co_await seams.clock.after(kMemberNamesInterval);
  }
}

}  // namespace varve
