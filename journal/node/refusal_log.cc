#include "journal/node/refusal_log.h"

#include <fmt/format.h>

namespace varve {

void RefusalLog::note(const wire::Refusal& refusal) {
  if (refusal.code != ErrorCode::kPermission) return;
  const auto now = seams_.clock.now();
  if (logged_ && now - *logged_ < std::chrono::seconds(1)) return;
  logged_ = now;
  seams_.log(LogLevel::kWarning, fmt::format("a peer was refused: {}", refusal.text));
}

void RefusalLog::note_namesake(const std::string& journal, const std::string& name,
                               const std::string& peer) {
  const auto now = seams_.clock.now();
  if (namesake_logged_ && now - *namesake_logged_ < std::chrono::minutes(1)) return;
  namesake_logged_ = now;
  seams_.log(LogLevel::kWarning,
             fmt::format("journal {}: a second replica named {} connects from {} and is refused; "
                         "give each its own name",
                         journal, name, peer));
}

}  // namespace varve
