// A program whose log has other results since 0.7.0. Release 0.6.0 has run it for `9b9d6849`.
#pragma once

#include <stdexcept>
#include <string>
#include <utility>

#include "tests_ha/crew.capnp.h"
#include "varve/record_index.h"
#include "varve/record_state.h"

namespace varve::slips {

inline auto rank_and_key(crew::Item::Reader item) {
  return std::pair(item.getRank(), item.getKey());
}

template <bool kThrows>
std::int64_t rank_above_zero(crew::Item::Reader item) {
  if (kThrows && item.getRank() < 0) throw std::domain_error("a negative rank");
  return item.getRank();
}

template <bool kIndexThrows = true>
struct Items final : RecordState<crew::Request> {
  RecordMap<crew::Item, rank_and_key> items{*this, "items"};
  RecordIndex<decltype(items), rank_above_zero<kIndexThrows>> by_rank{items};

  Reply apply(TxId /*txid*/, crew::Request::Reader request) override {
    const crew::Item::Reader item = request.getItem();
    try {
      if (request.getVerb() == "put") items.put(item);
      if (request.getVerb() == "erase") items.erase({item.getRank(), item.getKey()});
    } catch (const std::domain_error&) {
      return {.code = 1};
    }
    return {};
  }

  std::string keys() const {
    std::string all;
    for (const crew::Item::Reader item : items)
      all.append(item.getKey().begin(), item.getKey().end()) += ';';
    return all;
  }
};

}  // namespace varve::slips
