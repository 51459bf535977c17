// A program with each use of a map whose result changes with feature version 6. Release 0.8.0 has
// run it for `b2a65316`. Each verb acts on the records 1, 2 and 3, whose ranks are 1, 25 and 60.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "tests_ha/crew.capnp.h"
#include "varve/record_index.h"
#include "varve/timers.h"

namespace varve::old_rules {

using crew::Item;

inline std::uint32_t number_of(Item::Reader item) {
  return static_cast<std::uint32_t>(std::stoul(item.getKey().cStr()));
}

struct Items final : RecordState<crew::Request> {
  RecordMap<Item, number_of> items{*this, "items"};
  RecordIndex<decltype(items), &Item::Reader::getRank> by_rank{items};
  Timers leases{*this, "leases", [this](const std::string& key) { add(std::stoul(key), 1000); }};

  Reply apply(TxId /*txid*/, crew::Request::Reader request) override {
    const std::string verb = request.getVerb().cStr();
    const Item::Reader item = request.getItem();
    if (verb == "put") items.put(item);
    if (verb == "loop") add_ten_below_fifty();
    if (verb == "has_more") erase_in_slices();
    if (verb == "wide_key") items.erase(item.getRank());
    if (verb == "move") items.change(1U, [](Item::Builder one) { one.setKey("2"); });
    if (verb == "nested")
      items.change(1U, [this](Item::Builder one) {
        one.setRank(one.getRank() - 30);
        add(1, 30);
      });
    if (verb == "turned_page") {
      auto page = items.all();
      page = page.after(1U);
      for (const Item::Reader one : page.reversed().first(1)) add(number_of(one), 100);
    }
    if (verb == "lease") {
      add(2, 1);
      return {.code = leases.set_lease("1", std::chrono::milliseconds(item.getRank())) ? 0U : 1U};
    }
    if (verb == "renew") return {.code = leases.renew("1") ? 0U : 1U};
    return {};
  }

  // "KEY=RANK " for each record.
  std::string text() const {
    std::string all;
    for (const Item::Reader item : items)
      all += std::to_string(number_of(item)) + "=" + std::to_string(item.getRank()) + " ";
    return all;
  }

 private:
  void add(std::uint64_t key, std::int64_t more) {
    items.change(static_cast<std::uint32_t>(key),
                 [more](Item::Builder one) { one.setRank(one.getRank() + more); });
  }
  void add_ten_below_fifty() {
    for (const Item::Reader one : by_rank)
      if (one.getRank() < 50) add(number_of(one), 10);
  }
  void erase_in_slices() {
    for (bool more = true; more;) {
      const auto slice = items.all().first(2);
      for (const Item::Reader one : slice) items.erase(number_of(one));
      more = slice.has_more();
    }
  }
};

}  // namespace varve::old_rules
