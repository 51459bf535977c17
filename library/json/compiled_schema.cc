#include "library/json/compiled_schema.h"

#include <capnp/message.h>
#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <fmt/format.h>

#include <cstring>

#include "base/bytes.h"
#include "base/kj_error.h"
#include "base/text/json_writer.h"
#include "base/text/kj_text.h"
#include "library/json/record_printer.h"

namespace varve {

namespace {

// The id in varve/varve.capnp. It never changes, because users' compiled schemas contain it.
constexpr std::uint64_t kSecretAnnotation = 0xd1c5f0a7b2e39486;
constexpr std::uint32_t kSegmentsMax = 512;
constexpr int kNestingMax = 64;

using Request = capnp::schema::CodeGeneratorRequest;

// Reads the whole request, and throws when a pointer is malformed. capnp::SchemaLoader 0.9
// overflows the stack when its error text needs a name that it cannot read. Therefore it must get
// no malformed request, and must not reach a read limit half way.
void read_all(Request::Reader request) {
  JsonWriter json;
  print_struct(request, json);
}

bool has_secret_annotation(capnp::schema::Field::Reader field) {
  for (auto annotation : field.getAnnotations()) {
    if (annotation.getId() == kSecretAnnotation) return true;
  }
  return false;
}

}  // namespace

Result<std::unique_ptr<CompiledSchema>> CompiledSchema::load(Bytes compiled) {
  if (compiled.size() > kCompiledSchemaBytesMax)
    return fail(ErrorCode::kTooLarge, fmt::format("the schema has {} bytes, at most {} are read",
                                                  compiled.size(), kCompiledSchemaBytesMax));
  if (compiled.size() < sizeof(capnp::word) || load_as<std::uint32_t>(compiled) >= kSegmentsMax)
    return fail(ErrorCode::kDamaged,
                fmt::format("the schema of {} bytes is not what `capnp compile -o-` writes",
                            compiled.size()));
  auto words = kj::heapArray<capnp::word>(compiled.size() / sizeof(capnp::word));
  std::memcpy(words.asBytes().begin(), compiled.data(), words.asBytes().size());
  std::unique_ptr<CompiledSchema> schema(new CompiledSchema);
  try {
    capnp::FlatArrayMessageReader message(
        words, {.traversalLimitInWords = 8 * words.size() + 1024, .nestingLimit = kNestingMax});
    const auto request = message.getRoot<Request>();
    capnp::MallocMessageBuilder copy;
    copy.setRoot(request);
    read_all(copy.getRoot<Request>());
    for (auto node : copy.getRoot<Request>().asReader().getNodes()) {
      schema->loader_.load(node);
      schema->note_secrets(node);
    }
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, fmt::format("the schema is malformed: {}", cause_of(error)));
  }
  return schema;
}

void CompiledSchema::note_secrets(capnp::schema::Node::Reader node) {
  if (!node.isStruct()) return;
  const auto fields = node.getStruct().getFields();
  for (unsigned i = 0; i < fields.size(); ++i) {
    if (!has_secret_annotation(fields[i])) continue;
    auto& secret = secret_fields_[node.getId()];
    secret.resize(fields.size());
    secret[i] = true;
  }
}

Result<capnp::StructSchema> CompiledSchema::struct_type(std::uint64_t type_id) const {
  try {
    KJ_IF_MAYBE (found, loader_.tryGet(type_id)) {
      if (found->getProto().isStruct()) return found->asStruct();
      return fail(ErrorCode::kDamaged,
                  fmt::format("type {:#018x} of the schema is not a struct", type_id));
    }
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, fmt::format("type {:#018x} of the schema is malformed: {}",
                                                 type_id, cause_of(error)));
  }
  return fail(ErrorCode::kNotFound, fmt::format("the schema has no type {:#018x}", type_id));
}

bool CompiledSchema::is_secret(capnp::StructSchema::Field field) const {
  const auto found = secret_fields_.find(field.getContainingStruct().getProto().getId());
  return found != secret_fields_.end() && field.getIndex() < found->second.size() &&
         found->second[field.getIndex()];
}

}  // namespace varve
