// The program of mirrors.py. Each reply has a sum over all records, which a mirror can compute too.
//   yard CONFIGURATION
//   yard replay ...
#include <chrono>
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>

#include "tests_ha/crew.capnp.h"
#include "varve/history.h"
#include "varve/record_value.h"
#include "varve/service.h"
#include "varve/timers.h"

namespace {

using varve::crew::Item;
using varve::crew::Request;

class Yard final : public varve::RecordState<Request> {
 public:
  varve::Reply apply(varve::TxId /*txid*/, Request::Reader request) override {
    const std::string verb = request.getVerb();
    const std::int64_t key = std::stoll(request.getItem().getKey().cStr());
    const std::int64_t rank = request.getItem().getRank();
    for (std::int64_t i = 0; i < (verb == "fill" ? 1000 : 1); ++i)
      set(verb == "lease" ? workers_ : jobs_, key + i, rank);
    if (verb == "lease") leases_.set_lease(std::to_string(key), std::chrono::milliseconds(500));
    if (verb == "rollback") throw varve::Rollback({.code = 1});
    if (verb == "throw") throw std::domain_error("a bug");
    return {.data = std::to_string(sum_.get().getRank())};
  }

 private:
  using Items = varve::RecordMap<Item, &Item::Reader::getKey>;

  // The rank 0 erases.
  void set(Items& items, std::int64_t number, std::int64_t rank) {
    const std::string key = std::to_string(number);
    const std::int64_t gain = number * (rank - items.find(key).value_or(Item::Reader()).getRank());
    sum_.change([gain](Item::Builder sum) { sum.setRank(sum.getRank() + gain); });
    if (rank == 0) return static_cast<void>(items.erase(key));
    items.put({}, [&](Item::Builder item) {
      item.setKey(key);
      item.setRank(rank);
    });
  }

  Items jobs_{*this, "jobs"};
  Items workers_{*this, "workers"};
  varve::RecordValue<Item> sum_{*this, "sum"};
  varve::Timers leases_{*this, "leases",
                        [this](const std::string& key) { set(workers_, std::stoll(key), 0); }};
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  Yard state;
  if (argc != 2) return varve::history_main(argc, argv, state);
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) std::cerr << ended.error().text() << "\n";
  return ended ? 0 : 1;
}
