#include "tests/simulation/replicas/replica_stage.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "tests/simulation/violation.h"

namespace varve {

void ReplicaStage::await(const std::string& or_else, const std::function<bool()>& is_done) const {
  const std::chrono::nanoseconds until = world().clock().now() + std::chrono::seconds(30);
  while (!is_done()) {
    if (world().clock().now() >= until) throw Violation{or_else};
    pass(std::chrono::milliseconds(10));
  }
}

std::string ReplicaStage::commit_one(const std::string& when) const {
  std::string text;
  const ReplicaLife* asked = nullptr;
  std::optional<Epoch> reign;
  await(fmt::format("nothing is committed {}", when), [&] {
    if (asked != nullptr && asked->replica->core().reign() == reign)
      return std::ranges::count(asked->replica->state(), text) > 0;
    asked = leader();
    if (asked == nullptr) return false;
    text = fmt::format("{}, at {}", when, world().clock().now().count());
    reign = asked->replica->core().reign();
    asked->replica->submit(text);
    return false;
  });
  return text;
}

}  // namespace varve
