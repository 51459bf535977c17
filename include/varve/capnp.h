// Cap'n Proto messages as transactions and as records of images. A program whose transactions are
// bytes of another kind does not need this header.
//
//   engine->submit(varve::make_message<jobs::Change>([](jobs::Change::Builder change) {
//     change.setCommand("make all");
//   }), done);
//
//   varve::SchemaInfo schema() const override { return varve::schema_of<jobs::Change>(); }
//
//   varve::Reply apply(varve::TxId, varve::Bytes transaction) override {
//     varve::MessageView message(transaction);
//     const auto change = message.root<jobs::Change>();
//
// The encoding. `varve log cat` and `varve image cat` read messages of one segment, without a
// segment table before it, not packed: as MessageBytes makes them. Messages of
// capnp::messageToFlatArray() and writeMessage() are different, and the viewers print believable
// nonsense of them. MessageBytes gives the canonical form, and a copied struct keeps the fields
// that this program does not know. A builder leaves old bytes behind when a union changes its
// member. They look like such fields, so they are cleared only in the root of make_message(), and
// in apply() for the types of the state's schema. The leader clears the others in a transaction,
// and refuses it if the two schemas disagree about them. Apart from them, equal values have equal
// bytes.
#pragma once

#include <capnp/any.h>
#include <capnp/message.h>
#include <capnp/schema.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "varve/detail/message_check.h"
#include "varve/detail/message_limits.h"
#include "varve/error.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

// See StateMachine::keeps_unknown_fields().
enum class UnknownFields : std::uint8_t { kRefused, kKept };

// A struct as the bytes of a transaction, a record, a question or an answer. Owns the bytes.
class MessageBytes {
 public:
  // `root`: the struct's Reader, or its Builder.
  template <typename Root>
  explicit MessageBytes(Root root)
      : MessageBytes(detail::check_of<capnp::FromAny<Root>>(),
                     typename capnp::FromAny<Root>::Reader(root)) {}
  MessageBytes(MessageBytes&& other) noexcept;
  MessageBytes& operator=(MessageBytes&& other) noexcept;
  ~MessageBytes();

  Bytes bytes() const;
  // For submit() and query(), and for Reply::data.
  operator Bytes() const { return bytes(); }
  operator std::string() const;

  // Valid as long as this object. Throws kj::Exception when the message is of another struct.
  template <typename T>
  typename T::Reader root() const {
    expect_type(capnp::Schema::from<T>());
    return capnp::readMessageUnchecked<T>(words_.begin());
  }

 private:
  template <typename T, typename Fill>
  friend MessageBytes make_message(Fill&& fill);

  MessageBytes(const detail::MessageCheck& check, capnp::AnyStruct::Reader root);
  // The root of this message is new.
  MessageBytes(const detail::MessageCheck& check, capnp::MessageBuilder& message);

  void expect_type(capnp::StructSchema wanted) const;

  kj::Array<capnp::word> words_;
  const detail::MessageCheck* check_ = nullptr;
};

// A text of a message with all its bytes, and the reverse. Cap'n Proto's own conversions between a
// text and a std::string end at the first zero byte. The Reader is valid as long as the string.
inline std::string string_of(capnp::Text::Reader text) {
  return {text.begin(), text.size()};
}
inline capnp::Text::Reader reader_of(const std::string& text) {
  return {text.c_str(), text.size()};
}

// Fills a new message: fill(T::Builder).
template <typename T, typename Fill>
MessageBytes make_message(Fill&& fill) {
  detail::SmallMessage message;
  const typename T::Builder root = message.builder.initRoot<T>();
  std::forward<Fill>(fill)(root);
  return {detail::check_of<T>(), message.builder};
}

// Reads a message where its bytes stand. The bytes must outlive the view, and the view must outlive
// its readers.
class MessageView {
 public:
  // For a message that was checked: it may be read any number of times.
  static constexpr std::uint64_t kUnlimited = UINT64_MAX;
  // For any other one. A reader that follows more words than this takes the message for an attack,
  // and throws. It is enough to read the whole message several times.
  static constexpr std::uint64_t words_read_max(std::size_t bytes) {
    return detail::request_words_max(bytes);
  }

  // Precondition: the bytes are 8-byte aligned, as those of apply() and of images are, and a whole
  // number of words. A message as MessageBytes gives it may be read any number of times.
  explicit MessageView(Bytes bytes);
  MessageView(Bytes bytes, std::uint64_t words_read_max)
      : segment_{kj::arrayPtr(reinterpret_cast<const capnp::word*>(bytes.data()),
                              bytes.size() / sizeof(capnp::word))},
        message_(kj::arrayPtr(segment_, 1),
                 {.traversalLimitInWords = words_read_max,
                  .nestingLimit = words_read_max == kUnlimited ? detail::kRecordLevelsMax
                                                               : detail::kRequestLevelsMax}) {}

  // Throws kj::Exception, as the readers that come from it do, when the bytes are malformed.
  template <typename T>
  typename T::Reader root() {
    return message_.getRoot<T>();
  }

  bool is_canonical() { return message_.isCanonical(); }

 private:
  kj::ArrayPtr<const capnp::word> segment_[1];
  capnp::SegmentArrayMessageReader message_;
};

// For StateMachine::validate(): refuses bytes that are no T as MessageBytes gives it. Then apply()
// can read all of the message, and the viewers print it. The bytes may have any alignment.
// It refuses a field, a member of a union or an enumerant that this program's T does not have, and
// a pointer of another type, at any depth. The error names the place.
// A segment table before the message is found only when the message is larger than the fields of T.
template <typename T>
Result<void> check_message(Bytes bytes, UnknownFields unknown) {
  return detail::check_of<T>()(bytes, unknown);
}
template <typename T>
Result<void> check_message(Bytes bytes) {
  return check_message<T>(bytes, UnknownFields::kRefused);
}

// What StateMachine::schema() returns: the types, and all that they are made of, as the code that
// Cap'n Proto generated knows them. No compiled schema is needed beside the program.
// `types`: first that of the transactions, then those of the images' records.
SchemaInfo schema_of(const std::vector<capnp::StructSchema>& types);

template <typename Transaction, typename... Records>
SchemaInfo schema_of() {
  return schema_of({capnp::Schema::from<Transaction>(), capnp::Schema::from<Records>()...});
}

}  // namespace varve
