// Makes the entries of Status::background.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "varve/engine.h"

namespace varve {

// The first non-empty entry of `problems` makes the state kFailing, even if `is_on` is false.
inline BackgroundWork work_of(BackgroundWork::Kind kind, bool is_on, bool has_succeeded,
                              std::initializer_list<std::string_view> problems) {
  using State = BackgroundWork::State;
  for (const std::string_view problem : problems)
    if (!problem.empty()) return {kind, State::kFailing, std::string(problem)};
  if (!is_on) return {kind, State::kOff, ""};
  return {kind, has_succeeded ? State::kOk : State::kReady, ""};
}

}  // namespace varve
