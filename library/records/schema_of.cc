#include <capnp/message.h>
#include <capnp/schema.capnp.h>
#include <capnp/schema.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string_view>

#include "base/check.h"
#include "varve/capnp.h"

namespace varve {
namespace {

// By type id, so that equal schemas have equal bytes.
using Nodes = std::map<std::uint64_t, capnp::Schema>;

// A generic struct may name itself with ever new arguments.
constexpr std::size_t kBrandsMax = 64;

// A generic struct is visited once for each set of arguments, because these bring other types.
Nodes collect(const std::vector<capnp::StructSchema>& roots) {
  Nodes nodes;
  std::map<std::uint64_t, std::vector<capnp::Schema>> brands;
  std::deque<capnp::Type> waiting(roots.begin(), roots.end());
  for (; !waiting.empty(); waiting.pop_front()) {
    capnp::Type type = waiting.front();
    while (type.isList()) type = type.asList().getElementType();
    if (type.isEnum()) nodes.emplace(type.asEnum().getProto().getId(), type.asEnum());
    if (type.isInterface())
      nodes.emplace(type.asInterface().getProto().getId(), type.asInterface());
    if (!type.isStruct()) continue;
    const capnp::StructSchema node = type.asStruct();
    std::vector<capnp::Schema>& seen = brands[node.getProto().getId()];
    if (seen.size() == kBrandsMax || std::find(seen.begin(), seen.end(), node) != seen.end())
      continue;
    seen.push_back(node);
    nodes.emplace(node.getProto().getId(), node);
    for (const capnp::StructSchema::Field field : node.getFields())
      waiting.push_back(field.getType());
  }
  return nodes;
}

// As `capnp compile -o-` writes it: a message of one segment behind its segment table.
std::string compile(const Nodes& nodes) {
  capnp::MallocMessageBuilder message;
  auto list = message.initRoot<capnp::schema::CodeGeneratorRequest>().initNodes(
      static_cast<unsigned>(nodes.size()));
  unsigned index = 0;
  for (const auto& [id, node] : nodes) list.setWithCaveats(index++, node.getProto());
  const auto words =
      capnp::canonicalize(message.getRoot<capnp::schema::CodeGeneratorRequest>().asReader());
  const kj::ArrayPtr<const capnp::word> segment = words;
  const auto flat = capnp::messageToFlatArray(kj::arrayPtr(&segment, 1));
  const auto bytes = flat.asBytes();
  return {reinterpret_cast<const char*>(bytes.begin()), bytes.size()};
}

// "scheduler" for the type "examples/scheduler.capnp:Operation".
std::string file_of(const capnp::Schema& type) {
  std::string_view name = type.getProto().getDisplayName().cStr();
  name = name.substr(0, name.find(".capnp:"));
  return std::string(name.substr(name.rfind('/') + 1));
}

}  // namespace

SchemaInfo schema_of(const std::vector<capnp::StructSchema>& types) {
  CHECK(!types.empty());
  return {.compiled = compile(collect(types)),
          .transaction_type = types.front().getProto().getId(),
          .name = file_of(types.front())};
}

}  // namespace varve
