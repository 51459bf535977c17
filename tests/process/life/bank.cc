// The program whose life the test tells. It uses only the public API.
//   bank serve CONFIGURATION VERSION   one host; VERSION is the newest one that it knows, 1 or 2
//   bank client PROFILE                answers each line "deposit ACCOUNT AMOUNT" or
//                                      "balance ACCOUNT" with "TXID CODE BALANCE" or "error TEXT"
//   bank history COMMAND...            explain, replay, report and serve
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>

#include "bank.capnp.h"
#include "tests/library/poison.h"
#include "varve/calls.h"
#include "varve/client.h"
#include "varve/history.h"
#include "varve/record_state.h"
#include "varve/service.h"
#include "varve/transient.h"

namespace {

// Each reply has the balance. The code of a deposit is the version that has applied it.
class Bank : public varve::RecordState<Operation, Query> {
 public:
  explicit Bank(std::uint32_t newest) : newest_(*this, newest) {}

  varve::Versions versions() const override { return {.oldest = 1, .newest = *newest_}; }
  varve::Result<void> finish_load() override { return poison_.rebuild(), varve::Result<void>(); }
  void upgrade(std::uint32_t /*to*/) override { add("founder", 1000); }

  varve::Reply apply(varve::TxId /*txid*/, Operation::Reader operation) override {
    if (operation.isPoison()) poison_.strike(operation.getPoison());
    const Deposit::Reader deposit = operation.getDeposit();
    return {version(), std::to_string(add(deposit.getAccount(), deposit.getAmount()))};
  }

  varve::Reply query(const varve::StateView& view, Query::Reader question) const override {
    const auto account = accounts_.in(view).find(question.getAccount());
    return {0, std::to_string(account ? account->getBalance() : 0)};
  }

 private:
  std::int64_t add(capnp::Text::Reader name, std::int64_t amount) {
    const auto before = accounts_.find(name);
    const std::int64_t balance = (before ? before->getBalance() : 0) + amount;
    accounts_.put({}, [&](Account::Builder account) {
      account.setName(name);
      account.setBalance(balance);
    });
    return balance;
  }

  // Refuses each second attempt of the HTTP clients, also a repeat.
  varve::Result<void> by_turns(Operation::Reader operation) {
    if (operation.isDeposit() && operation.getDeposit().getAccount().startsWith("web-") &&
        attempts_.change()++ % 2 == 0)
      return varve::fail(varve::ErrorCode::kBusy, "not this time");
    return {};
  }

  varve::Transient<const std::uint32_t> newest_;
  varve::Transient<std::atomic<unsigned>> attempts_{*this, 0U};
  varve::Poison poison_{*this};
  varve::SubmitterRule<Operation> rule_{*this, [this](auto&, auto one) { return by_turns(one); }};
  varve::RecordMap<Account, &Account::Reader::getName> accounts_{*this, "accounts"};
};

template <typename T>
T must(varve::Result<T> result) {
  if (result) return std::move(*result);
  std::cerr << "bank: " + result.error().text() + "\n";
  std::quick_exit(EXIT_FAILURE);
}

int serve(const std::string& configuration, std::uint32_t newest) {
  varve::ServiceOptions options = must(varve::ServiceOptions::read(configuration));
  // A busy machine must cause no election. A quorum gets the same timeout from its format.
  if (options.engine.journal.starts_with("zk:"))
    options.engine.store_lease = std::chrono::seconds(10);
  Bank bank(newest);
  const auto ended = must(varve::Service::start(std::move(options), bank))->run_until_signal();
  if (!ended) std::cerr << "bank: " + ended.error().text() + "\n";
  return ended ? EXIT_SUCCESS : EXIT_FAILURE;
}

template <typename Outcome>
void print(const varve::Result<Outcome>& outcome) {
  if (outcome)
    std::cout << outcome->txid.value << " " << outcome->reply.code << " " << outcome->reply.data;
  else
    std::cout << "error " << outcome.error().text();
  std::cout << "\n" << std::flush;
}

int be_client(const std::string& profile) {
  varve::ClientOptions options = must(varve::ClientOptions::read(profile));
  options.patience = std::chrono::hours(1);  // the test decides what takes too long
  const auto client = must(varve::Client::open(options));
  for (std::string verb, account; std::cin >> verb >> account;) {
    if (verb == "balance") {
      const auto ask = [&](Query::Builder query) { query.setAccount(account); };
      print(client->query(varve::make_message<Query>(ask).bytes()));
      continue;
    }
    std::int64_t amount = 0;
    std::cin >> amount;
    const auto pay = [&](Operation::Builder operation) {
      operation.initDeposit().setAccount(account);
      operation.getDeposit().setAmount(amount);
    };
    print(client->submit(varve::make_message<Operation>(pay).bytes()));
  }
  return EXIT_SUCCESS;
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  const std::string role = argc > 1 ? argv[1] : "";
  if (role == "serve" && argc == 4) return serve(argv[2], std::string(argv[3]) == "2" ? 2 : 1);
  if (role == "client" && argc == 3) return be_client(argv[2]);
  if (role == "history") {
    Bank bank(2);
    return varve::history_main(argc - 1, argv + 1, bank);
  }
  std::cerr << "usage: bank serve CONFIGURATION VERSION | client PROFILE | history COMMAND...\n";
  return 2;
}
