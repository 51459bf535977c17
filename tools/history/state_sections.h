// Reads the records of a frozen state in memory, as they would stand in its image.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "varve/state_machine.h"

namespace varve {

class StateSections {
 public:
  // Freezes the state. `machine` outlives it, and may go on changing.
  explicit StateSections(StateMachine& machine)
      : machine_(machine), view_(machine.freeze_for_image()) {}

  std::vector<SectionInfo> list() const;
  // Calls `use` with each record of the section, in order. A record is 8-byte aligned.
  void read(std::string_view section, const std::function<void(Bytes)>& use) const;

 private:
  const StateMachine& machine_;
  const std::shared_ptr<const StateView> view_;
};

}  // namespace varve
