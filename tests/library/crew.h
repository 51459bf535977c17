// A state with indexes, a value, timers and calls.
#pragma once

#include <fmt/format.h>

#include <atomic>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>

#include "tests/library/poison.h"
#include "tests_ha/crew.capnp.h"
#include "varve/calls.h"
#include "varve/record_index.h"
#include "varve/record_value.h"
#include "varve/timers.h"
#include "varve/transient.h"

namespace varve::crew {

inline MessageBytes request(const std::string& verb, const std::string& key,
                            std::int64_t rank = 0) {
  return make_message<Request>([&](Request::Builder made) {
    made.setVerb(verb);
    made.initItem().setKey(key);
    made.getItem().setRank(rank);
  });
}

std::string text_of(const auto& range) {
  std::string text;
  for (const Item::Reader item : range)
    text += fmt::format("{}={} ", item.getKey().cStr(), item.getRank());
  return text;
}

// It leaves out each third rank.
inline auto sign_and_key(Item::Reader item) {
  return item.getRank() % 3 == 0 ? std::nullopt
                                 : std::optional(std::tuple(item.getRank() < 0, item.getKey()));
}

class Crew : public RecordState<Request, Request> {
 public:
  explicit Crew(const std::string& set = "crew")
      : timers(*this, set, [this](const std::string& key) { expire(key); }) {}

  RecordMap<Item, &Item::Reader::getKey> items{*this, "items"};
  RecordIndex<decltype(items), &Item::Reader::getRank> by_rank{items};
  RecordIndex<decltype(items), sign_and_key> by_sign{items};
  RecordValue<Item> stamp{*this, "stamp"};  // the time of the last transaction
  Timers timers;                            // an expiry raises the rank of its key
  Calls<Request> calls{*this, std::bind_front(&Crew::answer, this)};
  SubmitterRule<Request> rule{*this, check_name};

  Poison poison{*this};
  Result<void> finish_load() override { return poison.rebuild(), RecordState::finish_load(); }

  struct Probes {
    std::atomic<int> queries = 0;
    std::atomic<int> nameless_queries = 0;
    std::function<std::uint64_t(const StateView&)> on_read;  // answers a query or a call "hook"
    std::function<void()> on_apply = [] {};
    bool is_mended = false;  // "bug" is a "put"
  };
  Probes& probes() const { return **probes_; }

  std::int64_t rank_of(const std::string& key) const {
    return items.find(key).value_or(Item::Reader()).getRank();
  }

  Reply apply(TxId /*txid*/, Request::Reader order) override {
    const Item::Reader item = order.getItem();
    const std::chrono::milliseconds time(item.getRank());
    Result<void> done;
    probes().on_apply();
    if (order.getVerb() == "bug" && probes().is_mended) return items.put(item), Reply();
    if (order.getVerb() == "poison") poison.strike("no undo helps");
    if (order.getVerb() == "put") items.put(item);
    if (order.getVerb() == "erase") items.erase(item.getKey());
    if (order.getVerb() == "lease") timers.set_lease(item.getKey(), time);
    if (order.getVerb() == "deadline") timers.set_at(item.getKey(), transaction_time(*this) + time);
    if (order.getVerb() == "cancel") timers.cancel(item.getKey());
    if (order.getVerb() == "renew") done = timers.renew(item.getKey());
    if (order.getVerb() == "renew" && done) items.put(item);
    if (order.getVerb() == "reset") reset();
    for (int i = 0; order.getVerb() == "leases" && i < 3000; ++i)
      timers.set_lease(std::to_string(i), time);
    stamp.change([this](Item::Builder last) {
      last.setRank(transaction_time(*this).time_since_epoch().count());
    });
    if (order.getVerb() == "own")
      items.put(item, [this](Item::Builder own) { own.setKey(submitter_of(*this)); });
    if (order.getVerb() == "bug" || order.getVerb() == "rollback") fail_late(order);
    return {.data = done ? "" : done.error().text()};
  }

  Reply query(const StateView& view, Request::Reader question) const override {
    ++probes().queries;
    const Item::Reader item = question.getItem();
    const auto verb = question.getVerb();
    if (verb == "hook") return {.code = probes().on_read(view)};
    if (verb == "live") return {.code = items.size()};
    if (verb == "live index") return {.code = by_rank.size()};
    if (verb == "live value") return {.data = stamp.get().getKey()};
    if (verb == "live, caught")
      return {.code =
                  kj::runCatchingExceptions([this] { (void)items.size(); }) == nullptr ? 0U : 1U};
    if (verb == "has") return {.code = items.in(view).contains(item.getKey()) ? 1U : 0U};
    if (verb == "careless") throw std::runtime_error(text_of(items.in(view).all()));
    if (verb == "mine") probes().nameless_queries += caller_of_query().empty() ? 1 : 0;
    if (verb == "mine") return {.data = text_of(items.in(view).starting_with(caller_of_query()))};
    if (verb == "last") return {.data = text_of(items.in(view).all().reversed().first(2))};
    if (verb == "rank") return {.data = text_of(by_rank.in(view).equal_to(item.getRank()))};
    const auto page = items.in(view).starting_with(item.getKey()).first(3);
    return {page.has_more() ? 1U : 0U, text_of(page)};
  }

 private:
  const Transient<std::unique_ptr<Probes>> probes_{*this, std::make_unique<Probes>()};

  void fail_late(Request::Reader order) {
    items.put(order.getItem());
    timers.set_lease(order.getItem().getKey(), std::chrono::milliseconds(1));
    if (order.getVerb() == "bug") throw std::domain_error("a bug");
    throw Rollback({.code = 7});
  }

  void expire(const std::string& key) {
    if (key == "poison") poison.strike(key);
    if (key == "bug") throw std::domain_error(key);
    if (key == "rollback") throw Rollback({});
    items.put(request("", key, rank_of(key) + 1).root<Request>().getItem());
  }

  // The code says whether the lease is renewed. The data has the caller, and counts this term's
  // calls.
  Result<Reply> answer(Call& call, Request::Reader message) const {
    if (message.getVerb() == "hook") return Reply{.code = probes().on_read(call.view())};
    if (message.getVerb() == "put")
      return call.reign().submit(MessageBytes(message)).get().transform([](const Committed& done) {
        return done.reply;
      });
    return Reply{timers.renew(call, message.getItem().getKey()) ? 1U : 0U,
                 fmt::format("{} {}", call.caller(), ++call.term_data<std::atomic<int>>())};
  }

  static Result<void> check_name(const std::string& submitter, Request::Reader order) {
    if (order.getVerb() != "as" || order.getItem().getKey() == submitter.c_str()) return {};
    return fail(ErrorCode::kRefused, "another name");
  }
};

}  // namespace varve::crew
