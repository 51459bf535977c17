// Draws operations from a seed. It knows the types of the schema, and favours their edge values.
#pragma once

#include <capnp/dynamic.h>

#include <limits>
#include <random>
#include <string>

#include "tests_any_data/any_data.capnp.h"
#include "varve/capnp.h"

namespace varve::any_data {

class Generator {
 public:
  explicit Generator(std::uint64_t seed) : dice_(seed) {}

  unsigned below(unsigned bound) { return static_cast<unsigned>(dice_() % bound); }

  MessageBytes operation() {
    return make_message<Operation>([this](Operation::Builder made) {
      made.setVerb(below(2) == 0 ? Operation::Verb::PUT : static_cast<Operation::Verb>(below(9)));
      made.setMap(static_cast<std::uint8_t>(below(2) == 0 ? 0 : below(4)));
      made.setLevels(below(8) > 0 ? below(3) : one_of({70U, 495U, 496U, 497U, 1100U}));
      made.setBytes(below(8) > 0 ? below(9) : one_of({5000U, 70'000U}));
      made.setElements(length());
      fill(made.initRecord(), 0);
      made.setEnding(ending(10));
      if (below(3) == 0) add_steps(made);
      if (below(20) > 0) return;
      Link::Builder link = made.getRecord().initChain();
      for (unsigned levels = 58 + below(8); levels > 0; --levels) link = link.initNext();
    });
  }

  MessageBytes transaction_of_steps() {
    return make_message<Operation>([this](Operation::Builder made) {
      made.setEnding(ending(4));
      add_steps(made);
    });
  }

 private:
  using Value = capnp::DynamicValue;

  Operation::Ending ending(unsigned rarity) {
    return static_cast<Operation::Ending>(below(rarity) > 0 ? 0 : 1 + below(2));
  }

  // Small records with few keys, so that the steps meet each other.
  void add_steps(Operation::Builder made) {
    made.setLoop(static_cast<Operation::Loop>(below(7)));
    for (Operation::Builder step : made.initSteps(1 + below(below(8) == 0 ? 100 : 12))) {
      step.setVerb(below(2) == 0 ? Operation::Verb::PUT : static_cast<Operation::Verb>(below(8)));
      step.setMap(static_cast<std::uint8_t>(below(2) == 0 ? 0 : below(4)));
      step.setEnding(ending(30));
      step.initRecord().setId(below(below(2) == 0 ? 8 : 200));
      step.getRecord().setName(std::to_string(below(4)));
      step.getRecord().setShare(below(5));
    }
  }

  template <typename T>
  T one_of(std::initializer_list<T> values) {
    return std::data(values)[below(static_cast<unsigned>(values.size()))];
  }
  unsigned length() { return below(12) > 0 ? below(4) : one_of({65U, 100U, 100U, 300U, 2000U}); }

  template <typename T>
  T number() {
    using Limits = std::numeric_limits<T>;
    if (below(5) == 0) return static_cast<T>(dice_());
    if constexpr (Limits::has_quiet_NaN)
      if (below(2) == 0)
        return one_of<T>({Limits::quiet_NaN(), -Limits::quiet_NaN(), Limits::infinity(),
                          -Limits::infinity(), -T(0), Limits::denorm_min(), T(0.1)});
    return one_of<T>({0, 1, 2, Limits::lowest(), Limits::max()});
  }

  Value::Reader leaf(capnp::Type type) {
    using namespace std::string_literals;
    text_ = one_of({""s, "a"s, "a\0b"s, "\0"s, "\xff\xc0"s, "\"\\\r\n<&"s, " \u00e4 "s,
                    "<hidden, 5 bytes>"s, std::string(below(4) == 0 ? 1025 : 8, 'x')});
    if (type.isBool()) return below(2) == 0;
    if (type.isInt8()) return number<std::int8_t>();
    if (type.isInt16()) return number<std::int16_t>();
    if (type.isInt32()) return number<std::int32_t>();
    if (type.isInt64()) return number<std::int64_t>();
    if (type.isUInt8()) return number<std::uint8_t>();
    if (type.isUInt16()) return number<std::uint16_t>();
    if (type.isUInt32()) return number<std::uint32_t>();
    if (type.isUInt64()) return number<std::uint64_t>();
    if (type.isFloat32()) return number<float>();
    if (type.isFloat64()) return number<double>();
    if (type.isEnum()) return capnp::DynamicEnum(type.asEnum().getEnumerants()[below(2)]);
    if (type.isVoid()) return capnp::VOID;
    const capnp::Text::Reader text(text_.c_str(), text_.size());
    return type.isData() ? Value::Reader(capnp::Data::Reader(text.asBytes())) : text;
  }

  void fill(capnp::DynamicStruct::Builder owner, unsigned depth) {
    if (depth > 3 || below(8) == 0) return;
    constexpr unsigned kKeyFields = 4;
    for (const auto field : owner.getSchema().getNonUnionFields())
      if (below(6) < (field.getIndex() < kKeyFields ? 5U : 1U)) fill(owner, field, depth + 1);
    if (const auto members = owner.getSchema().getUnionFields(); members.size() > 0)
      fill(owner, members[below(members.size())], depth + 1);
  }
  void fill(capnp::DynamicStruct::Builder owner, capnp::StructSchema::Field field, unsigned depth) {
    const capnp::Type type = field.getType();
    if (type.isStruct())
      fill(owner.init(field).as<capnp::DynamicStruct>(), depth);
    else if (type.isList())
      fill(owner.init(field, length_of(type)).as<capnp::DynamicList>(), depth);
    else
      owner.set(field, leaf(type));
  }
  // Long lists of whole records would only take time.
  unsigned length_of(capnp::Type list) {
    return list.asList().getElementType() == capnp::Type::from<Record>() ? below(3) : length();
  }
  // All but a few elements keep their defaults.
  void fill(capnp::DynamicList::Builder list, unsigned depth) {
    const capnp::Type type = list.getSchema().getElementType();
    const unsigned filled = std::min(list.size(), below(3));
    for (unsigned i = list.size() - filled; i < list.size(); ++i) {
      if (type.isStruct())
        fill(list[i].as<capnp::DynamicStruct>(), depth + 1);
      else if (type.isList())
        fill(list.init(i, length()).as<capnp::DynamicList>(), depth);
      else
        list.set(i, leaf(type));
    }
  }

  std::mt19937_64 dice_;
  std::string text_;  // of the last leaf
};

}  // namespace varve::any_data
