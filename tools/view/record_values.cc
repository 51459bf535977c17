#include "tools/view/record_values.h"

#include <kj/debug.h>

#include <array>
#include <charconv>

#include "base/text/kj_text.h"

namespace varve {
namespace {

constexpr unsigned kLevelsMax = 64;
constexpr std::uint64_t kFieldsMax = 1u << 20;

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
  ValueCollector(const Filter& filter, const RecordPrinter& printer, FilterSubject& subject)
      : filter_(filter), printer_(printer), subject_(subject) {}

  void add_struct(capnp::DynamicStruct::Reader value, const std::string& path, unsigned level) {
    KJ_REQUIRE(level < kLevelsMax, "values are nested too deeply");
    const auto fields = value.getSchema().getNonUnionFields();
    for (auto field : fields) add_field(value, field, path, level);
    KJ_IF_MAYBE (chosen, value.which()) add_field(value, *chosen, path, level);
  }

 private:
  void add_field(capnp::DynamicStruct::Reader owner, capnp::StructSchema::Field field,
                 const std::string& path, unsigned level) {
    KJ_REQUIRE(++fields_ < kFieldsMax, "more values than a record can hold");
    if (printer_.hides(field)) return;
    const std::string_view name = view(field.getProto().getName());
    const std::string own = path.empty() ? std::string(name) : path + "." + std::string(name);
    const bool there = field.getProto().isGroup() || owner.has(field, capnp::HasMode::NON_NULL);
    if (there) add_value(owner.get(field), field.getType(), own, filter_.asks_for(name), level);
  }
  void add_value(const capnp::DynamicValue::Reader& value, capnp::Type type,
                 const std::string& path, bool wanted, unsigned level) {
    switch (value.getType()) {
      case capnp::DynamicValue::STRUCT:
        if (wanted) subject_.add(path, true);
        return add_struct(value.as<capnp::DynamicStruct>(), path, level + 1);
      case capnp::DynamicValue::LIST:
        for (auto element : value.as<capnp::DynamicList>())
          add_value(element, type.asList().getElementType(), path, wanted, level + 1);
        return;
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
  std::uint64_t fields_ = 0;
};

}  // namespace

Result<void> add_values(const RecordPrinter& printer, Bytes record, const Filter& filter,
                        FilterSubject& subject) {
  return printer.read(record, [&](capnp::DynamicStruct::Reader value) {
    ValueCollector(filter, printer, subject).add_struct(value, "", 0);
  });
}

}  // namespace varve
