// What a Program must contain, in containers of the standard library.
#pragma once

#include <array>
#include <cmath>
#include <memory>
#include <optional>
#include <set>

#include "library/records/check_record.h"
#include "tests/library/any_data/program.h"

namespace varve::any_data {

class Model {
 public:
  explicit Model(bool has_root) {
    if (has_root) put(0, {}, [](auto) {});
  }

  // nullopt: the transaction is skipped.
  std::optional<Reply> apply(Operation::Reader operation) {
    Model after = *this;
    try {
      Reply reply = after.take_steps(operation);
      *this = std::move(after);
      return reply;
    } catch (const Rollback& rollback) {
      return rollback.reply;
    } catch (const std::exception&) {
      return std::nullopt;
    }
  }

  Reply take_steps(Operation::Reader operation) {
    using Loop = Operation::Loop;
    const auto steps = operation.getSteps();
    const Loop loop = operation.getLoop();
    const bool is_by_id = loop == Loop::IDS || loop == Loop::CHUNKS || loop == Loop::PAGE;
    std::multimap<Key, Key> order;
    for (const auto& [id, record] : maps_[0])
      if (loop != Loop::NONE) order.emplace(key_of(is_by_id ? 0 : 2, record->root<Record>()), id);
    std::vector<Key> ids;
    ids.reserve(order.size());
    for (const auto& [place, id] : order) ids.push_back(id);
    if (loop == Loop::BY_SHARE_BACKWARDS) std::ranges::reverse(ids);
    // A page has three keys, and views::take three visits.
    if (loop == Loop::PAGE && ids.size() > 3) ids.resize(3);
    std::size_t visits_left = loop == Loop::FIRST_THREE ? 3 : ids.size();
    Reply reply;
    unsigned next = 0;
    for (const Key& id : ids) {
      if (!maps_[0].contains(id) || visits_left == 0) continue;
      --visits_left;
      reply.data += text_of_visit(maps_[0].at(id)->root<Record>());
      put(0, maps_[0].at(id)->root<Record>(), raise_share);
      if (next < steps.size()) take_step(steps[next++]);
    }
    if (loop == Loop::PAGE) reply.data += text_of_page(ids.size(), order.size() > 3);
    while (next < steps.size()) take_step(steps[next++]);
    take_step(operation);
    return reply;
  }

  void take_step(Operation::Reader operation) {
    using Verb = Operation::Verb;
    const Verb verb = operation.getVerb();
    const unsigned map = operation.getMap();
    const Record::Reader record = operation.getRecord();
    change(map, operation);
    if (map == 1 && verb != Verb::GROW) change(kShortNames, operation);
    if (verb == Verb::VALUE) value_ = MessageBytes(record);
    const std::string name(record.getName().begin(), record.getName().size());
    if (name.size() > Timers::kKeyBytesMax && (verb == Verb::LEASE || verb == Verb::EXPIRE))
      throw std::invalid_argument("no timer has such a key");
    if (verb == Verb::LEASE) timers_.insert(name);
    if (verb == Verb::CANCEL || verb == Verb::EXPIRE) timers_.erase(name);
    if (verb == Verb::EXPIRE) maps_[1].erase(key_of(1, record));
    end_step(operation);
  }

  std::vector<std::string> timer_keys() const { return {timers_.begin(), timers_.end()}; }

  Contents contents() const {
    Contents all{{"by_share", ids_ordered_as(2)},
                 {"by_weight", ids_ordered_as(3)},
                 {"value", {value_}},
                 {"count", {std::to_string(maps_[0].size())}},
                 {"timers", {std::to_string(timers_.size())}}};
    for (const std::string& key : timers_) all["timers"].push_back(key);
    for (unsigned map = 0; const char* name : {"ids", "names", "shares", "tuples"}) {
      std::vector<std::string>& records = all[name];
      std::uint64_t sum = 0;
      for (const auto& [key, record] : maps_.at(map++)) {
        records.emplace_back(*record);
        sum += record_checksum(*record);
      }
      all["checksums"].push_back(std::to_string(sum));
    }
    all["by_id"] = all["ids"];
    for (const char* name : {"own_texts", "views", "strings", "pairs"}) {
      std::vector<std::string>& records = all[name];
      for (const auto& [key, record] : maps_[kShortNames]) records.emplace_back(*record);
    }
    for (const std::string name : {"names", "by_share", "tuples"})
      all[name + " backwards"].assign(all[name].rbegin(), all[name].rend());
    return all;
  }

  Reply answer() const {
    Reply reply{.data = maps_[0].empty() ? "" : ids_ordered_as(2).front()};
    for (const auto& [key, record] : maps_[0])
      if (std::isnan(record->root<Record>().getShare())) ++reply.code;
    return reply;
  }

 private:
  // Whether the float is a NaN, and else its value; the name; the id.
  using Key = std::tuple<bool, double, std::string, std::int64_t>;

  static constexpr unsigned kShortNames = 4;

  void change(unsigned map, Operation::Reader operation) try {
    using Verb = Operation::Verb;
    const Verb verb = operation.getVerb();
    const Record::Reader record = operation.getRecord();
    const Key key = key_of(map, record);
    if (verb == Verb::PUT) put(map, record, [](auto) {});
    if (verb == Verb::GROW) put(map, record, [&](auto copy) { grow(copy, operation); });
    if (verb == Verb::ERASE) maps_.at(map).erase(key);
    if (verb == Verb::MOVE && maps_.at(map).contains(key)) {
      const std::size_t size = maps_.at(map).size();
      const bool moves = put(map, maps_.at(map).at(key)->root<Record>(), move_on) != key;
      if (moves && maps_.at(map).size() == size) throw std::logic_error("it replaces a record");
      if (moves) maps_.at(map).erase(key);
    }
    if (verb == Verb::CLEAR) maps_.at(map).clear();
  } catch (const std::domain_error&) {  // NOLINT(bugprone-empty-catch): nothing has changed
  }

  static Key key_of(unsigned map, Record::Reader record) {
    if (map == kShortNames) return {false, 0, std::string(viewed_name(record)), 0};
    const double number =
        std::array<double, 4>{0, 0, record.getShare(), record.getWeight()}.at(map);
    const std::string name(record.getName().begin(), map % 2 == 1 ? record.getName().size() : 0);
    return {std::isnan(number), std::isnan(number) ? 0 : number, name,
            map % 3 == 0 ? record.getId() : 0};
  }

  Key put(unsigned map, Record::Reader record, const std::function<void(Record::Builder)>& edit) {
    capnp::MallocMessageBuilder copy;
    copy.setRoot(record);
    const Record::Builder root = copy.getRoot<Record>();
    edit(root);
    if (map == 0) id_unless_refused(root);
    return maps_.at(map)
        .insert_or_assign(key_of(map, root), std::make_shared<MessageBytes>(root))
        .first->first;
  }

  std::vector<std::string> ids_ordered_as(unsigned map) const {
    std::multimap<Key, std::string> sorted;
    for (const auto& [id, record] : maps_[0])
      sorted.emplace(key_of(map, record->root<Record>()), *record);
    std::vector<std::string> records;
    records.reserve(sorted.size());
    for (auto& [key, record] : sorted) records.push_back(std::move(record));
    return records;
  }

  std::array<std::map<Key, std::shared_ptr<const MessageBytes>>, 5> maps_;
  std::string value_ = MessageBytes(Record::Reader());
  std::set<std::string> timers_;
};

}  // namespace varve::any_data
