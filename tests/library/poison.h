// Makes an exception of a RecordState poison: the state fails to rebuild itself after the undo.
#pragma once

#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "varve/transient.h"

namespace varve {

class Poison {
 public:
  explicit Poison(const StateMachine& state) : text_(state) {}

  [[noreturn]] void strike(const std::string& text) {
    throw std::domain_error(text_->emplace(text));
  }
  // The state's finish_load() calls this function.
  void rebuild() {
    if (const auto text = std::exchange(*text_, std::nullopt)) throw std::domain_error(*text);
  }

 private:
  Transient<std::optional<std::string>> text_;
};

}  // namespace varve
