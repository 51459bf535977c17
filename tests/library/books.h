// One account, as a program of several builds keeps it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include "tests/library/poison.h"
#include "tests_ha/books1.capnp.h"
#include "tests_ha/books2.capnp.h"
#include "varve/record_state.h"

namespace varve {

class Books;

// How one build differs from the first.
struct BooksBuild {
  bool new_schema = false;
  // From version 2 on a deposit above 500 is refused. The step to version 2 adds 1 to the balance.
  Versions versions{};
  bool refuses_in_any_version = false;
  bool has_loans = false;  // an empty map, before the other one
  bool lends = false;      // it fills that map
  bool stamps = false;     // it sets the new field of the record
  bool keeps_unknown_fields = false;
  bool is_mended = false;                      // the poison adds 1000
  std::unique_ptr<Books> (*make)() = nullptr;  // another program altogether
};

class Books {
 public:
  virtual ~Books() = default;
  virtual StateMachine& machine() = 0;
  virtual std::int64_t balance() const = 0;

  std::function<void()> on_poison = [] {};  // before it throws
};

template <typename Operation, typename Account>
class BooksOf final : public RecordState<Operation>, public Books {
 public:
  explicit BooksOf(BooksBuild build) : build_(build) {
    if (build.has_loans) loans_.emplace(*this, "loans");
    accounts_.emplace(*this, "accounts");
  }

  StateMachine& machine() override { return *this; }
  std::int64_t balance() const override {
    const auto account = accounts_->find("x");
    return account ? account->getBalance() : 0;
  }

  Versions versions() const override { return build_.versions; }
  bool keeps_unknown_fields() const override { return build_.keeps_unknown_fields; }
  Result<void> finish_load() override { return poison_.rebuild(), RecordMaps::finish_load(); }
  void upgrade(std::uint32_t to) override { add(to == 2 ? 1 : 0); }

  using RecordState<Operation>::apply;
  Reply apply(TxId, typename Operation::Reader operation) override {
    if (operation.isStatement()) return {7, std::string(operation.getStatement(), 's')};
    if (operation.isPoison() && !build_.is_mended) {
      on_poison();
      poison_.strike("poison");
    }
    if (operation.isPoison()) add(1000);
    if constexpr (kIsNew) {
      if (operation.isBonus()) add(operation.getBonus().getAmount());
    }
    if (!operation.isDeposit()) return {};
    const auto deposit = operation.getDeposit();
    if (deposit.getAmount() > 500 && (this->version() >= 2 || build_.refuses_in_any_version))
      return {.code = 2};
    add(deposit.getAmount());
    if constexpr (kIsNew) {
      add(-deposit.getFee());
      for (const books2::Tag tag : deposit.getTags())
        if (tag == books2::Tag::DOUBLED) add(deposit.getAmount());
    }
    return {};
  }

 private:
  static constexpr bool kIsNew = std::is_same_v<Operation, books2::Operation>;
  using Map = RecordMap<Account, &Account::Reader::getName>;

  void add(std::int64_t amount) {
    accounts_->put({}, [&](typename Account::Builder account) {
      account.setName("x");
      account.setBalance(balance() + amount);
      if constexpr (kIsNew) account.setStamped(build_.stamps);
    });
    if (build_.lends) loans_->put(*accounts_->find("x"));
  }

  const BooksBuild build_;
  Poison poison_{*this};
  std::optional<Map> loans_;
  std::optional<Map> accounts_;
};

inline std::unique_ptr<Books> make_books(const BooksBuild& build) {
  if (build.make != nullptr) return build.make();
  if (build.new_schema) return std::make_unique<BooksOf<books2::Operation, books2::Account>>(build);
  return std::make_unique<BooksOf<books1::Operation, books1::Account>>(build);
}

// Transactions. What uses nothing new has the same bytes in both schemas.
namespace books {

template <typename Fill>
std::string operation(Fill fill) {
  const MessageBytes message = make_message<books2::Operation>(fill);
  return {reinterpret_cast<const char*>(message.bytes().data()), message.bytes().size()};
}
inline std::string deposit(std::int64_t amount, std::int64_t fee = 0) {
  return operation(
      [&](auto one) { one.initDeposit().setAmount(amount), one.getDeposit().setFee(fee); });
}
inline std::string doubled(std::int64_t amount) {
  return operation([&](auto one) {
    one.initDeposit().setAmount(amount);
    one.getDeposit().setTags({books2::Tag::PLAIN, books2::Tag::DOUBLED});
  });
}
inline std::string bonus(std::int64_t amount) {
  return operation([&](auto one) { one.initBonus().setAmount(amount); });
}
inline std::string poison() {
  return operation([](auto one) { one.setPoison(); });
}
inline std::string statement(std::uint32_t bytes) {
  return operation([&](auto one) { one.setStatement(bytes); });
}

}  // namespace books
}  // namespace varve
