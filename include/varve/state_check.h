// A checker for your own tests. The checker needs no journal.
//
//   const varve::Result<void> checked = varve::check_state_machine<Scheduler>({
//       varve::make_message<Operation>([](auto operation) { ... }),
//       ...});
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

using MachineMaker = std::function<std::unique_ptr<StateMachine>()>;

// Applies the transactions, and plays what replicas do. Before each transaction a second machine
// loads the records of the first machine, and then applies that transaction too. kRefused names the
// first difference:
//
// - the loaded machine saves other records, has other checksums, or replies in another way;
// - a machine that replays all transactions differs from the first machine;
// - the records or the answers of a frozen view change with later transactions;
// - reset() leaves something behind, or a function throws;
// - a RecordState has a plain member, or its constructor puts records.
//
// After the last transaction each timer expires, with the same checks.
// The checker runs the newest version, and leaves out each transaction that validate() refuses. The
// check fails when validate() refuses all transactions. The time grows with the number of
// transactions times the size of the state, so pass a few hundred transactions. `make` gives a new
// machine at each call. Each view gets all `questions`, from a caller without a name.
Result<void> check_state_machine(const MachineMaker& make,
                                 const std::vector<std::string>& transactions,
                                 const std::vector<std::string>& questions = {});

template <typename Machine>
Result<void> check_state_machine(const std::vector<std::string>& transactions,
                                 const std::vector<std::string>& questions = {}) {
  const auto make = [] {
    auto machine = std::make_unique<Machine>();
    [[maybe_unused]] const detail::SizedState sized(*machine);
    return machine;
  };
  return check_state_machine(make, transactions, questions);
}

}  // namespace varve
