// A state machine of three maps, and its transactions.
#pragma once

#include <compare>
#include <string>

#include "tests_records/warehouse.capnp.h"
#include "varve/record_state.h"

namespace varve {

struct PlaceKey {
  std::uint32_t shelf = 0;
  std::uint64_t item = 0;
  auto operator<=>(const PlaceKey&) const = default;
};
inline PlaceKey place_key(warehouse::Place::Reader place) {
  return {place.getShelf(), place.getItem()};
}

class Warehouse : public RecordState<warehouse::Change> {
 public:
  RecordMap<warehouse::Item, &warehouse::Item::Reader::getId> items{*this, "items"};
  RecordMap<warehouse::Shelf, &warehouse::Shelf::Reader::getName> shelves{*this, "shelves"};
  RecordMap<warehouse::Place, place_key> places{*this, "places"};

  using RecordState::apply;
  Reply apply(TxId, warehouse::Change::Reader change) override {
    using warehouse::Change;
    switch (change.which()) {
      case Change::PUT_ITEM:
        items.put(change.getPutItem());
        break;
      case Change::REMOVE_ITEM:
        return {.code = items.erase(change.getRemoveItem())};
      case Change::COUNT:
        return {.code = items.change(change.getCount().getItem(), [&](auto item) {
          item.setCount(item.getCount() + change.getCount().getChange());
        })};
      case Change::RENUMBER:
        return {.code = items.change(change.getRenumber().getItem(),
                                     [&](auto item) { item.setId(change.getRenumber().getId()); })};
      case Change::PUT_SHELF:
        shelves.put(change.getPutShelf());
        break;
      case Change::REMOVE_SHELF:
        return {.code = shelves.erase(change.getRemoveShelf())};
      case Change::PUT_PLACE:
        places.put(change.getPutPlace());
        break;
      case Change::CLEAR_SHELF:
        return {.code = clear_shelf(change.getClearShelf())};
    }
    return {};
  }

  template <typename Fill>
  Reply submit(Fill fill) {
    const MessageBytes transaction = make_message<warehouse::Change>(fill);
    return apply(TxId{++txid_}, transaction.bytes());
  }

 private:
  std::uint64_t clear_shelf(std::uint32_t shelf) {
    for (std::uint64_t cleared = 0;; cleared++) {
      const auto rest = places.from({shelf, 0});
      if (rest.first == rest.end() || (*rest.first).getShelf() != shelf) return cleared;
      places.erase(place_key(*rest.first));
    }
  }

  std::uint64_t txid_ = 0;
};

}  // namespace varve
