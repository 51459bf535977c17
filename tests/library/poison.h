// Makes an exception of a RecordState poison: the state fails to rebuild itself after the undo.
#pragma once

#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

#include "varve/transient.h"

namespace varve {

class Poison {
 public:
  explicit Poison(const StateMachine& state)
      : has_struck_(state), text_(state, std::make_unique<Text>()) {}

  [[noreturn]] void strike(const std::string& text) {
    has_struck_.change() = true;  // so that the undo calls finish_load()
    throw std::domain_error((*text_)->emplace(text));
  }
  // The state's finish_load() calls this function.
  void rebuild() {
    if (const auto text = std::exchange(**text_, std::nullopt)) throw std::domain_error(*text);
  }

 private:
  using Text = std::optional<std::string>;

  Transient<bool> has_struck_;
  Transient<const std::unique_ptr<Text>> text_;
};

}  // namespace varve
