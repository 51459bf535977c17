// A schema that was read from a file: a user's types in their compiled form.
#pragma once

#include <capnp/schema-loader.h>
#include <capnp/schema.h>

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Errors: the bytes are not trusted. Malformed or hostile ones give an error, within bounded time
//         and memory.
class CompiledSchema {
 public:
  // `compiled`: a CodeGeneratorRequest as `capnp compile -o-` writes it; not used after the call.
  static Result<std::unique_ptr<CompiledSchema>> load(Bytes compiled);

  Result<capnp::StructSchema> struct_type(std::uint64_t type_id) const;

  // True when the field has the annotation `secret` of varve/varve.capnp.
  bool is_secret(capnp::StructSchema::Field field) const;
  bool has_secrets() const { return !secret_fields_.empty(); }

 private:
  CompiledSchema() = default;
  void note_secrets(capnp::schema::Node::Reader node);

  capnp::SchemaLoader loader_;
  // By type, by index; types with at least one.
  std::unordered_map<std::uint64_t, std::vector<bool>> secret_fields_;
};

// A larger schema is refused.
inline constexpr std::size_t kCompiledSchemaBytesMax = 16u << 20;

}  // namespace varve
