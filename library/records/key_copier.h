// Takes the key that the program's function gives for a record.
#pragma once

#include <capnp/any.h>
#include <capnp/message.h>

#include "library/records/key_slots.h"
#include "varve/detail/key_parts.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

inline const capnp::word* words_of(Bytes record) {
  return reinterpret_cast<const capnp::word*>(record.data());
}

// A canonical record. It is read once for the key functions of a map and all its indexes.
struct ReadRecord {
  explicit ReadRecord(Bytes record)
      : root(capnp::readMessageUnchecked<capnp::AnyStruct>(words_of(record))),
        texts(behind_root(record)) {}
  capnp::AnyStruct::Reader root;
  Bytes texts;
};

class KeyCopier final : public KeySink {
 public:
  KeyCopier(KeyCopy& copy, Bytes stays) : copy_(copy), stays_(stays) {}
  void take(const KeyParts& key) override { copy_.assign(key, stays_); }

 private:
  KeyCopy& copy_;
  const Bytes stays_;
};

// The copy may point to the texts of the record. It is not set if an index leaves the record out.
inline void copy_key_of(const ReadRecord& record, KeyOfRecord key_of, KeyCopy& copy) {
  if (copy.is_set()) copy.clear();
  KeyCopier copier(copy, record.texts);
  key_of(record.root, copier);
}

// A KeySink that calls a function.
template <typename Take>
class KeyTaker final : public KeySink {
 public:
  explicit KeyTaker(Take function) : take_(function) {}
  void take(const KeyParts& key) override { take_(key); }

 private:
  Take take_;
};

}  // namespace varve::detail
