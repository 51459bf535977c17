// A replica that has followed its journal starts once with the address of another one, or of none.
// It must refuse (rule S26), and must not forget its own journal.
#include <fmt/format.h>

#include <string>
#include <vector>

#include "journal/admin/quorum_format.h"
#include "journal/kinds/journal_kind.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

std::string draw_wrong_address(Stage& stage, const Host& host) {
  const std::uint64_t kind = stage.random().below(stage.site->has(kNodes) ? 4 : 3);
  if (kind == 0) return fmt::format("file:///{}/{}", host.name(), stage.new_name("wrong"));
  if (kind == 1) return fmt::format("shared:///nfs/{}?elect=yes", stage.new_name("wrong"));
  if (kind == 3) return stage.site->address() + stage.new_name("wrong");
  const std::string store = stage.new_store("wrong");
  std::erase(stage.stores_in_use, store);
  return store;
}

// A format that fails amid the faults leaves an address that is no less wrong.
Task<void> mislead(Stage& stage, const Host& host, Seams seams, Launch& launch) {
  launch.options.journal = draw_wrong_address(stage, host);
  launch.options.arbiter.clear();
  launch.roles.format_if_empty = true;
  stage.say(fmt::format("{} has the address {}", host.name(), launch.options.journal));
  if (stage.random().percent(50)) co_return;
  const JournalUrl url = parse_journal_url(launch.options.journal).value();
  const FormatPlan plan;
  if (kind_of(url).traits().has_nodes) {
    [[maybe_unused]] const auto made = co_await format_quorum(seams, url, plan, 1s);
  } else {
    [[maybe_unused]] const auto made = co_await kind_of(url).format(seams, url, 0ms);
  }
}

}  // namespace

bool start_at_a_wrong_address(Stage& stage) {
  Host& host = *stage.one_of(stage.hosts());
  if (!host.wanted || !host.knows_its_journal()) return false;
  host.start_misled(
      [&stage, &host](Seams seams, Launch& launch) { return mislead(stage, host, seams, launch); });
  stage.until([&host] { return !host.is_starting(); }, 100ms + stage.busy_time());
  if (host.is_starting()) host.kill();
  return true;
}

}  // namespace varve::sim
