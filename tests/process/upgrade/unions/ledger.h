// For examples/ledger/main.cc, with each release. Each deposit changes the member of a union, and
// Varve 0.3.0 keeps the first member's values in the record.
#pragma once

#include <cstdint>
#include <string>

#include "ledger.capnp.h"
#include "varve/record_state.h"

struct Ledger : varve::RecordState<Operation> {
  varve::RecordMap<Account, &Account::Reader::getName> accounts{*this, "accounts"};

#ifdef LEDGER_VERSION_2
  varve::Versions versions() const override {
    return {.oldest = 1, .newest = 2};
  }
#endif

  varve::Reply apply(varve::TxId, Operation::Reader operation) override {
    if (operation.isBalance()) return {.data = std::to_string(balance(operation.getBalance()))};
    const Order::Reader order = operation.isBonus() ? operation.getBonus() : operation.getDeposit();
    const std::int64_t sum = balance(order.getAccount()) + order.getAmount();
    accounts.put({}, [&](Account::Builder account) {
      account.setName(order.getAccount());
      account.getState().initBooking().setAmount(sum);
      account.getState().getBooking().setNote("under way");
    });
    accounts.change(order.getAccount(), [&](Account::Builder account) {
      account.setBalance(sum);
      account.getState().initSettled().setIsOdd(sum % 2 != 0);
    });
    return {};
  }

  std::int64_t balance(capnp::Text::Reader name) const {
    const auto account = accounts.find(name);
    return account ? account->getBalance() : 0;
  }
};
