// A state with keys of each kind, indexes, a value and timers. Its overrides vary.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <ranges>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/result.h"
#include "tests_any_data/any_data.capnp.h"
#include "varve/record_index.h"
#include "varve/record_value.h"
#include "varve/timers.h"
#include "varve/transient.h"

namespace varve::any_data {

// When an override calls its base class.
enum class BaseCall : std::uint8_t { kFirst, kLast, kNever };
struct Overrides {
  BaseCall reset = BaseCall::kFirst;
  BaseCall finish_load = BaseCall::kFirst;
  bool has_root = false;  // reset() puts a record
};

// By the name of a map, an index or a member.
using Contents = std::map<std::string, std::vector<std::string>>;

inline auto key_of_parts(Record::Reader record) {
  return std::tuple(record.getWeight(), record.getName(), record.getId());
}
inline auto weight_and_name(Record::Reader record) {
  return std::pair(record.getWeight(), record.getName());
}

// A text of the program's own, which has its bytes within itself.
struct ShortName {
  const char* cStr() const { return bytes.data(); }  // NOLINT(readability-identifier-naming)
  const char* begin() const { return bytes.data(); }
  std::size_t size() const { return length; }

  std::array<char, 12> bytes{};
  std::size_t length = 0;
};
inline ShortName short_name(Record::Reader record) {
  ShortName name;
  name.length = std::min(record.getName().size(), name.bytes.size() - 1);
  std::copy_n(record.getName().begin(), name.length, name.bytes.begin());
  return name;
}
// The other shapes of a key function's result, each with the key of short_name().
inline std::string_view viewed_name(Record::Reader record) {
  return {record.getName().begin(), short_name(record).size()};
}
inline kj::String heap_name(Record::Reader record) {
  return kj::heapString(record.getName().begin(), short_name(record).size());
}
inline auto name_in_pair(Record::Reader record) {
  return std::pair(short_name(record), 0);
}

inline bool is_refused(Record::Reader record) {
  return record.getId() % 5 == 3;
}
inline std::int64_t id_unless_refused(Record::Reader record) {
  if (is_refused(record)) throw std::domain_error("an index refuses the record");
  return record.getId();
}

inline void grow(Record::Builder record, Operation::Reader by) {
  Link::Builder link = record.initChain();
  for (unsigned i = 0; i < by.getLevels(); ++i) link = link.initNext();
  record.initData(by.getBytes());
  record.initParts(by.getElements());
}
// Gives it another key in each map.
inline void move_on(Record::Builder record) {
  if (record.getId() % 7 == 4) throw std::domain_error("the function of the change throws");
  record.setId(record.getId() ^ 1);
  record.setName("moved");
  record.setShare(record.getWeight());
}

inline void raise_share(Record::Builder record) {
  record.setShare(record.getShare() + 2);
}
inline std::string text_of_page(std::size_t size, bool has_more) {
  return std::to_string(size) + (has_more ? " and more" : "");
}
inline std::string text_of_visit(Record::Reader record) {
  return kj::str(record.getId(), "=", record.getShare(), " ").cStr();
}
inline void end_step(Operation::Reader step) {
  if (step.getEnding() == Operation::Ending::ROLLBACK) throw Rollback({.code = 1});
  if (step.getEnding() == Operation::Ending::BUG) throw std::runtime_error("a bug");
}

class Program : public RecordState<Operation, Nothing, Record> {
 public:
  explicit Program(Overrides overrides = {}) : overrides_(*this, overrides) {}

  RecordMap<Record, &Record::Reader::getId> ids{*this, "ids"};
  RecordMap<Record, &Record::Reader::getName> names{*this, "names"};
  RecordMap<Record, &Record::Reader::getShare> shares{*this, "shares"};
  RecordMap<Record, key_of_parts> tuples{*this, "tuples"};
  RecordIndex<decltype(ids), &Record::Reader::getShare> by_share{ids};
  RecordIndex<decltype(ids), weight_and_name> by_weight{ids};
  RecordIndex<decltype(ids), id_unless_refused> by_id{ids};
  RecordMap<Record, short_name> own_texts{*this, "own_texts"};
  RecordMap<Record, viewed_name> views{*this, "views"};
  RecordMap<Record, heap_name> strings{*this, "strings"};
  RecordMap<Record, name_in_pair> pairs{*this, "pairs"};
  RecordValue<Record> value{*this, "value"};
  Timers timers{*this, "names", [this](const std::string& key) { names.erase(key); }};

  void reset() override {
    if (overrides_->reset == BaseCall::kFirst) RecordState::reset();
    count_.change() = ids.size();
    if (overrides_->reset == BaseCall::kLast) RecordState::reset();
    if (!overrides_->has_root) return;
    ids.put(Record::Reader());
    ++count_.change();
  }
  Result<void> finish_load() override {
    if (overrides_->finish_load == BaseCall::kFirst) TRY(RecordState::finish_load());
    count_.change() += by_share.size();
    return overrides_->finish_load == BaseCall::kLast ? RecordState::finish_load() : ok();
  }

  // The reply has the id and the share of each record that the loop has visited.
  Reply apply(TxId /*txid*/, Operation::Reader operation) override {
    using Loop = Operation::Loop;
    const auto steps = operation.getSteps();
    Reply reply;
    unsigned next = 0;
    const auto visit_all = [&](auto&& range) {
      for (const Record::Reader record : range) {
        reply.data += text_of_visit(record);
        ids.change(record.getId(), raise_share);
        if (next < steps.size()) take_step(steps[next++]);
      }
    };
    if (operation.getLoop() == Loop::IDS) visit_all(ids);
    if (operation.getLoop() == Loop::BY_SHARE) visit_all(by_share);
    if (operation.getLoop() == Loop::BY_SHARE_BACKWARDS) visit_all(by_share.all().reversed());
    if (operation.getLoop() == Loop::CHUNKS)
      for (auto chunk : ids | std::views::chunk(2)) visit_all(chunk);
    if (operation.getLoop() == Loop::FIRST_THREE) visit_all(by_share | std::views::take(3));
    if (operation.getLoop() == Loop::PAGE) {
      const auto page = ids.all().first(3);
      visit_all(page);
      reply.data += text_of_page(page.size(), page.has_more());
    }
    while (next < steps.size()) take_step(steps[next++]);
    take_step(operation);
    return reply;
  }

  void take_step(Operation::Reader operation) {
    const Record::Reader record = operation.getRecord();
    count_.change() -= ids.size();
    if (operation.getMap() == 0) change(ids, record.getId(), operation);
    if (operation.getMap() == 1) change(names, record.getName(), operation);
    if (operation.getMap() == 2) change(shares, record.getShare(), operation);
    if (operation.getMap() == 3) change(tuples, key_of_parts(record), operation);
    if (operation.getMap() == 1 && operation.getVerb() != Verb::GROW) {
      change(own_texts, short_name(record), operation);
      change(views, viewed_name(record), operation);
      change(strings, heap_name(record), operation);
      change(pairs, name_in_pair(record), operation);
    }
    count_.change() += ids.size();
    if (operation.getVerb() == Verb::VALUE) value.set(record);
    if (operation.getVerb() == Verb::LEASE) timers.set_lease(record.getName(), Timers::kLeaseMax);
    if (operation.getVerb() == Verb::CANCEL) timers.cancel(record.getName());
    if (operation.getVerb() == Verb::EXPIRE) timers.set_at(record.getName(), WallTime());
    end_step(operation);
  }

  // The record with the lowest share, and the number of those whose share is NaN.
  Reply query(const StateView& view, Nothing::Reader /*question*/) const override {
    Reply reply{by_share.in(view).equal_to(std::numeric_limits<double>::quiet_NaN()).size(), ""};
    for (const Record::Reader record : by_share.in(view).all().first(1))
      reply.data = MessageBytes(record);
    return reply;
  }

  Contents contents(const std::vector<std::string>& timer_keys) const {
    Contents all{{"ids", bytes_in(ids)},
                 {"names", bytes_in(names)},
                 {"shares", bytes_in(shares)},
                 {"tuples", bytes_in(tuples)},
                 {"by_share", bytes_in(by_share)},
                 {"by_weight", bytes_in(by_weight)},
                 {"by_id", bytes_in(by_id)},
                 {"own_texts", bytes_in(own_texts)},
                 {"views", bytes_in(views)},
                 {"strings", bytes_in(strings)},
                 {"pairs", bytes_in(pairs)},
                 {"value", {MessageBytes(value.get())}},
                 {"count", {std::to_string(*count_)}},
                 {"timers", {std::to_string(timers.size())}}};
    all["names backwards"] = bytes_in(names.all().reversed());
    all["by_share backwards"] = bytes_in(by_share.all().reversed());
    for (auto page = tuples.all().reversed().first(2); !page.empty();)
      for (const auto now = page; const Record::Reader record : now) {
        all["tuples backwards"].emplace_back(MessageBytes(record));
        page = page.after(key_of_parts(record));
      }
    all.try_emplace("tuples backwards");
    for (const std::string& key : timer_keys)
      if (timers.contains(key)) all["timers"].push_back(key);
    std::vector<PartChecksum> parts;
    add_checksums(parts);
    for (unsigned map = 0; map < 4; ++map)
      all["checksums"].push_back(std::to_string(parts.at(map).value));
    return all;
  }

 private:
  using Verb = Operation::Verb;

  static void change(auto& map, const auto& key, Operation::Reader operation) try {
    if (operation.getVerb() == Verb::PUT) map.put(operation.getRecord());
    if (operation.getVerb() == Verb::ERASE) map.erase(key);
    if (operation.getVerb() == Verb::GROW)
      map.put(operation.getRecord(), [&](Record::Builder copy) { grow(copy, operation); });
    if (operation.getVerb() == Verb::MOVE) map.change(key, move_on);
    if (operation.getVerb() == Verb::CLEAR) map.clear();
  } catch (const std::domain_error&) {  // NOLINT(bugprone-empty-catch): nothing has changed
  }
  static std::vector<std::string> bytes_in(const auto& records) {
    std::vector<std::string> all;
    for (const Record::Reader record : records) all.emplace_back(MessageBytes(record));
    return all;
  }

  Transient<const Overrides> overrides_;
  Transient<std::size_t> count_{*this};  // of `ids`; no image has it
};

}  // namespace varve::any_data
