// A schema that a test writes as text.
#pragma once

#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <capnp/schema-parser.h>
#include <capnp/serialize-text.h>
#include <kj/filesystem.h>

#include <memory>
#include <string>

#include "library/records/message_shape.h"
#include "library/records/schema_change.h"
#include "varve/capnp.h"

namespace varve {

// In canonical form, but with the residue in its unions.
struct RawMessage {
  Bytes bytes() const { return bytes_of_words(words); }

  kj::Array<capnp::word> words;
};

class ParsedSchema {
 public:
  // The text has a struct Root. It throws when the text is no schema.
  explicit ParsedSchema(const std::string& text) {
    const kj::Path path("test.capnp");
    files_->openFile(path, kj::WriteMode::CREATE)
        ->writeAll(("@0xd3a1c6e8f2b49075;" + text).c_str());
    root_ = parser_.parseFromDirectory(*files_, path.clone(), nullptr).getNested("Root").asStruct();
    info_ = schema_of({root_});
    shape_ = MessageShape::of(info_.compiled, info_.transaction_type);
  }

  capnp::StructSchema root() const { return root_; }
  const SchemaInfo& info() const { return info_; }
  const MessageShape& shape() const { return *shape_; }
  const std::shared_ptr<const MessageShape>& shared_shape() const { return shape_; }
  // Empty: a program with this schema reads the data of the other one as it was meant.
  std::string change_from(const ParsedSchema& stored) const {
    return change_of_meaning(stored.info_.compiled, info_.compiled,
                             {{stored.info_.transaction_type, info_.transaction_type}})
        .value_or("");
  }

  // `value`: as `capnp convert text:canonical` takes it.
  RawMessage message(const std::string& value) const {
    capnp::MallocMessageBuilder message;
    auto root = message.initRoot<capnp::DynamicStruct>(root_);
    capnp::TextCodec().decode(value.c_str(), root);
    return bytes_of(message);
  }
  static RawMessage bytes_of(capnp::MallocMessageBuilder& message) {
    return {message.getRoot<capnp::AnyStruct>().asReader().canonicalize()};
  }

 private:
  kj::Own<kj::Directory> files_ = kj::newInMemoryDirectory(kj::nullClock());
  capnp::SchemaParser parser_;
  capnp::StructSchema root_;
  SchemaInfo info_;
  std::shared_ptr<const MessageShape> shape_;
};

}  // namespace varve
