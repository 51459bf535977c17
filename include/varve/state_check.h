// A checker for your own tests. The checker needs no journal.
//
//   const varve::Result<void> checked = varve::check_state_machine<Scheduler>({
//       varve::make_message<Operation>([](auto operation) { ... }),
//       {"ann", varve::make_message<Operation>([](auto operation) { ... })},
//       ...});
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

using MachineMaker = std::function<std::unique_ptr<StateMachine>()>;

// A transaction alone, or with the name that submitter_of() gives for it: {"ann", transaction}.
struct CheckedTransaction {
  template <std::convertible_to<std::string> Message>
  CheckedTransaction(const Message& message) : bytes(message) {}  // NOLINT(*-explicit-*)
  template <std::convertible_to<std::string> Message>
  CheckedTransaction(std::string name, const Message& message)
      : submitter(std::move(name)), bytes(message) {}

  std::string submitter;  // empty: the replica's own process
  std::string bytes;
};

namespace detail {
Result<void> check_machine(const MachineMaker& make,
                           const std::vector<CheckedTransaction>& transactions,
                           const std::vector<std::string>& questions);
}  // namespace detail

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
// The checker runs the newest version, and leaves out each transaction that validate() or the
// SubmitterRule refuses. The check also fails when no transaction has changed the state, because it
// has then tested nothing. The time grows with the number of transactions times the size of the
// state, so pass a few hundred transactions. Each view gets all `questions`, from a caller without
// a name.
//
// `make` gives a new machine at each call, as a std::unique_ptr to the program's own class.
template <std::invocable Make, typename Transaction = CheckedTransaction>
Result<void> check_state_machine(const Make& make, const std::vector<Transaction>& transactions,
                                 const std::vector<std::string>& questions = {}) {
  const auto make_sized = [&make] {
    auto machine = make();
    [[maybe_unused]] const detail::SizedState sized(*machine);
    return machine;
  };
  return detail::check_machine(make_sized, {transactions.begin(), transactions.end()}, questions);
}

template <std::derived_from<StateMachine> Machine, typename Transaction = CheckedTransaction>
Result<void> check_state_machine(const std::vector<Transaction>& transactions,
                                 const std::vector<std::string>& questions = {}) {
  return check_state_machine([] { return std::make_unique<Machine>(); }, transactions, questions);
}

}  // namespace varve
