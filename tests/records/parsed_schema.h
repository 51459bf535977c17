// A schema that a test writes as text.
#pragma once

#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <capnp/schema-parser.h>
#include <capnp/serialize-text.h>
#include <kj/filesystem.h>

#include <memory>
#include <string>

#include "records/message_shape.h"
#include "varve/capnp.h"

namespace varve {

class ParsedSchema {
 public:
  // The text has a struct Root. It throws when the text is no schema.
  explicit ParsedSchema(const std::string& text) {
    const kj::Path path("test.capnp");
    files_->openFile(path, kj::WriteMode::CREATE)
        ->writeAll(("@0xd3a1c6e8f2b49075;" + text).c_str());
    root_ = parser_.parseFromDirectory(*files_, path.clone(), nullptr).getNested("Root").asStruct();
    shape_ = MessageShape::of(schema_of({root_}).compiled, root_.getProto().getId());
  }

  capnp::StructSchema root() const { return root_; }
  const MessageShape& shape() const { return *shape_; }

  // `value`: as `capnp convert text:canonical` takes it.
  MessageBytes message(const std::string& value) const {
    capnp::MallocMessageBuilder message;
    auto root = message.initRoot<capnp::DynamicStruct>(root_);
    capnp::TextCodec().decode(value.c_str(), root);
    return bytes_of(message);
  }
  static MessageBytes bytes_of(capnp::MallocMessageBuilder& message) {
    // The canonical form does not depend on the type, and a Reader changes nothing.
    return MessageBytes(message.getRoot<capnp::AnyStruct>().asReader().as<capnp::schema::Node>());
  }

 private:
  kj::Own<kj::Directory> files_ = kj::newInMemoryDirectory(kj::nullClock());
  capnp::SchemaParser parser_;
  capnp::StructSchema root_;
  std::shared_ptr<const MessageShape> shape_;
};

}  // namespace varve
