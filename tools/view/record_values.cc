#include "tools/view/record_values.h"

#include <kj/debug.h>

#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "base/text/kj_text.h"
#include "varve/detail/message_limits.h"

namespace varve {
namespace {

// The number that a viewer prints for a Float32: 0.1, and not 0.10000000149.
double as_printed(float value) {
  std::array<char, 64> digits{};
  double wide = value;
  std::from_chars(digits.data(),
                  std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr, wide);
  return wide;
}

class ValueCollector {
 public:
  ValueCollector(const Filter& filter, const RecordPrinter& printer, FilterSubject& subject,
                 std::size_t record_bytes)
      : filter_(filter),
        printer_(printer),
        subject_(subject),
        bytes_left_(detail::record_text_bytes_max(record_bytes, 0)) {}

  void add_record(capnp::DynamicStruct::Reader root) {
    unread_.emplace_back(root, "");
    while (!unread_.empty()) {
      const auto [value, path] = std::move(unread_.back());
      unread_.pop_back();
      const StructPlan& plan = printer_.plan_of(value.getSchema());
      const PlanReader owner(value);
      for (const FieldPlan& field : plan.fields) add_field(owner, field, path);
      if (const FieldPlan* chosen = owner.chosen_member(plan)) add_field(owner, *chosen, path);
    }
  }

 private:
  void count(std::size_t bytes) {
    KJ_REQUIRE(bytes < bytes_left_, "more values than a record of this size can hold");
    bytes_left_ -= bytes + 1;
  }
  void add_field(const PlanReader& owner, const FieldPlan& field, const std::string& path) {
    count(field.name.size());
    const bool wanted = filter_.asks_for(field.name);
    if (field.hidden || !(wanted || field.type.isStruct() || field.type.isList())) return;
    if (!owner.has(field)) return;
    add_value(owner.get(field), field.type,
              path + (path.empty() ? "" : ".") + std::string(field.name), wanted);
  }
  void add_list(capnp::DynamicList::Reader list, const std::string& path, bool wanted) {
    const unsigned distinct = has_empty_elements(list) ? 1 : list.size();
    for (unsigned i = 0; i < distinct; ++i)
      add_value(list[i], list.getSchema().getElementType(), path, wanted);
  }
  void add_value(const capnp::DynamicValue::Reader& value, capnp::Type type,
                 const std::string& path, bool wanted) {
    count(wanted || type.isStruct() ? path.size() : 0);
    switch (value.getType()) {
      case capnp::DynamicValue::STRUCT:
        if (wanted) subject_.add(path, true);
        unread_.emplace_back(value.as<capnp::DynamicStruct>(), path);
        return;
      case capnp::DynamicValue::LIST:
        return add_list(value.as<capnp::DynamicList>(), path, wanted);
      default:
        if (wanted && type.isFloat32()) return subject_.add(path, as_printed(value.as<float>()));
        if (wanted) add_scalar(value, path);
    }
  }
  void add_scalar(const capnp::DynamicValue::Reader& value, const std::string& path) {
    switch (value.getType()) {
      case capnp::DynamicValue::BOOL:
        return subject_.add(path, value.as<bool>());
      case capnp::DynamicValue::INT:
        return subject_.add(path, FilterNumber{value.as<std::int64_t>()});
      case capnp::DynamicValue::UINT:
        return subject_.add(path, FilterNumber{value.as<std::uint64_t>()});
      case capnp::DynamicValue::FLOAT:
        return subject_.add(path, value.as<double>());
      case capnp::DynamicValue::TEXT:
        return subject_.add(path, std::string(view(value.as<capnp::Text>())));
      case capnp::DynamicValue::ENUM: {
        const auto chosen = value.as<capnp::DynamicEnum>();
        KJ_IF_MAYBE (known, chosen.getEnumerant())
          subject_.add(path, std::string(view(known->getProto().getName())));
        else
          subject_.add(path, FilterNumber{chosen.getRaw()});
        return;
      }
      default:
        return subject_.add(path, true);  // it is there
    }
  }

  const Filter& filter_;
  const RecordPrinter& printer_;
  FilterSubject& subject_;
  std::uint64_t bytes_left_;
  std::vector<std::pair<capnp::DynamicStruct::Reader, std::string>> unread_;  // with their paths
};

}  // namespace

Result<void> add_values(const RecordPrinter& printer, Bytes record, const Filter& filter,
                        FilterSubject& subject) {
  return printer.read(record, [&](capnp::DynamicStruct::Reader value) {
    ValueCollector(filter, printer, subject, record.size()).add_record(value);
  });
}

}  // namespace varve
