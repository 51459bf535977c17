// Records of observatory.capnp, made only from the compiled schema.
#pragma once

#include <capnp/dynamic.h>
#include <capnp/message.h>

#include <cstring>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "library/json/compiled_schema.h"

namespace varve::testing {

inline constexpr std::uint64_t kNightType = 0xd3a5b7c9e1f24681;

std::string read_file(const std::string& path);

// The output of `capnp compile -o-`.
const std::string& observatory_schema();

// The bytes of a record, 8-byte aligned.
class RecordBytes {
 public:
  explicit RecordBytes(kj::ArrayPtr<const capnp::word> words)
      : words_(kj::heapArray<capnp::word>(words.size())) {
    std::memcpy(words_.begin(), words.begin(), words.asBytes().size());
  }
  Bytes bytes() const { return std::as_bytes(std::span(words_.begin(), words_.size())); }
  MutableBytes mutable_bytes() {
    return std::as_writable_bytes(std::span(words_.begin(), words_.size()));
  }

 private:
  kj::Array<capnp::word> words_;
};

RecordBytes make_night(const std::function<void(capnp::DynamicStruct::Builder)>& fill);
// A record in which every field is set.
RecordBytes make_full_night();
// A record that needs several sectors.
RecordBytes make_long_night();

}  // namespace varve::testing
