// The program of throwing.py. It has a flaw: an odd amount and the timer throw after their changes.
//   till serve CONFIGURATION flawed|fixed
//   till history COMMAND...                  with the flaw
#include <chrono>
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>

#include "tests_ha/crew.capnp.h"
#include "varve/capnp.h"
#include "varve/history.h"
#include "varve/service.h"
#include "varve/timers.h"
#include "varve/transient.h"

namespace {

using varve::crew::Item;
using varve::crew::Request;

// The key of an Item is an account, and its rank is an amount or a balance.
class Till final : public varve::RecordState<Request, Request> {
 public:
  explicit Till(bool has_flaw) : has_flaw_(*this, has_flaw) {}

  varve::Reply apply(varve::TxId /*txid*/, Request::Reader deposit) override {
    const Item::Reader item = deposit.getItem();
    if (timers_.size() == 0) timers_.set_lease("tick", kTick);
    const std::int64_t balance =
        accounts_.find(item.getKey()).value_or(Item::Reader()).getRank() + item.getRank();
    put(accounts_, item.getKey(), balance);
    if (item.getRank() % 2 != 0) meet_flaw();
    return {.data = std::to_string(balance)};
  }

  varve::Reply query(const varve::StateView& view, Request::Reader question) const override {
    std::string text;
    for (const Item::Reader item :
         (question.getVerb() == "ticks" ? ticks_ : accounts_).in(view).all())
      text += std::string(item.getKey()) + " " + std::to_string(item.getRank()) + "\n";
    return {.data = text};
  }

 private:
  using Items = varve::RecordMap<Item, &Item::Reader::getKey>;
  static constexpr std::chrono::milliseconds kTick{200};

  static void put(Items& items, const std::string& key, std::int64_t rank) {
    items.put(varve::make_message<Item>([&](Item::Builder item) {
                item.setKey(key);
                item.setRank(rank);
              }).root<Item>());
  }

  [[gnu::noinline]] void meet_flaw() const {
    if (*has_flaw_) throw std::domain_error("fork: Cannot allocate memory");
  }

  void tick(const std::string& key) {
    const std::int64_t time = varve::transaction_time(*this).time_since_epoch().count();
    put(accounts_, key, time);
    put(ticks_, std::to_string(time), time);
    timers_.set_lease(key, kTick);
    meet_flaw();
  }

  const varve::Transient<const bool> has_flaw_;
  Items accounts_{*this, "accounts"};
  Items ticks_{*this, "ticks"};  // each balance that the account "tick" has had
  varve::Timers timers_{*this, "clock", [this](const std::string& key) { tick(key); }};
};

varve::Result<void> serve(const std::string& file, const std::string& build) {
  auto options = varve::ServiceOptions::read(file);
  if (!options) return varve::fail(options.error());
  options->engine.build = build;
  Till till(build == "flawed");
  const auto service = varve::Service::start(*std::move(options), till);
  if (!service) return varve::fail(service.error());
  return (*service)->run_until_signal();
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  const std::string role = argc > 1 ? argv[1] : "";
  if (role == "history") {
    Till till(true);
    return varve::history_main(argc - 1, argv + 1, till);
  }
  if (role != "serve" || argc != 4) {
    std::cerr << "usage: till serve CONFIGURATION flawed|fixed | history COMMAND...\n";
    return 2;
  }
  const varve::Result<void> ended = serve(argv[2], argv[3]);
  if (!ended) std::cerr << "till: " + ended.error().text() + "\n";
  return ended ? 0 : 1;
}
