#include "library/state/program/throw_place.h"

#include <fmt/format.h>

namespace varve {

std::string where_thrown(StateMachine& machine, TxId txid) {
  if (auto* const knowing = dynamic_cast<KnowsThrowPlaces*>(&machine))
    return "thrown " + knowing->take_throw_place(txid);
  // The stack of a C++ exception is gone when a handler gets the exception.
  return fmt::format(
      "to see where: gdb -ex run -ex 'catch throw' -ex continue -ex backtrace --args "
      "PROGRAM-history replay --debug --to {} JOURNAL (docs/reference/history.md)",
      txid.value);
}

}  // namespace varve
