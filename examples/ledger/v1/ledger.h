// The first version of a ledger. docs/programming/change-your-program.md leads to the second one.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

#include "v1/ledger.capnp.h"
#include "varve/record_state.h"

struct Ledger : varve::RecordState<Operation> {
  varve::RecordMap<Account, &Account::Reader::getName> accounts{*this, "accounts"};

  varve::Reply apply(varve::TxId, Operation::Reader operation) override {
    switch (operation.which()) {
      case Operation::DEPOSIT:
        return add(operation.getDeposit().getAccount(), operation.getDeposit().getAmount());
      case Operation::DIVIDE:
        return divide(operation.getDivide().getAccount(), operation.getDivide().getAmount());
      case Operation::BALANCE:
        return {.data = std::to_string(balance(operation.getBalance()))};
    }
    return {};
  }

  std::int64_t balance(capnp::Text::Reader name) const {
    const auto account = accounts.find(name);
    return account ? account->getBalance() : 0;
  }
  varve::Reply add(capnp::Text::Reader name, std::int64_t amount) {
    accounts.put({}, [&](Account::Builder account) {
      account.setName(name);
      account.setBalance(balance(name) + amount);
    });
    return {};
  }
  varve::Reply divide(capnp::Text::Reader name, std::int64_t parts) {
    if (parts == 0) std::abort();  // a bug on purpose, as a failed assert() would be
    return add(name, balance(name) / parts - balance(name));
  }
};
