// A program with each use of a map whose result changes with feature version 7. Release 0.9.0 has
// run it for `1cb9ebc5/pages`, with the records a, b and c.
#pragma once

#include <cstdint>
#include <string>

#include "tests_ha/crew.capnp.h"
#include "varve/record_state.h"

namespace varve::page_rules {

struct Items final : RecordState<crew::Request> {
  RecordMap<crew::Item, &crew::Item::Reader::getKey> items{*this, "items"};

  // Both verbs store their result in the request's item.
  Reply apply(TxId /*txid*/, crew::Request::Reader request) override {
    std::int64_t result = request.getItem().getRank();
    if (request.getVerb() == "page") {
      const auto page = items.all().first(2);
      result = page.has_more() ? 100 : 0;
      for (const crew::Item::Reader one : page) items.erase(one.getKey());
      result += (static_cast<std::int64_t>(page.size()) * 10) + (page.has_more() ? 1 : 0);
    }
    if (request.getVerb() == "missing") result = items.find("missing")->getRank();
    items.put(request.getItem(), [result](crew::Item::Builder item) { item.setRank(result); });
    return {};
  }
};

}  // namespace varve::page_rules
