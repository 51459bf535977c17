// A key as the library sees it: a row of numbers, texts and objects of the program. Templates only
// take keys apart (plain_key.h, key_object.h). The code that searches and stores is the library's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "varve/detail/map_node.h"
#include "varve/types.h"

namespace varve::detail {

class KeySink;

// What the library needs of a type that only the program knows.
struct ObjectType {
  // An object of at most this size stands in its node, if its bytes can be copied.
  static constexpr std::size_t kInlineBytesMax = 64;

  std::size_t inline_bytes;  // 0: each copy has a cell
  std::size_t alignment;
  // `wanted` is of this type, and `held` is a key of the tree.
  bool (*is_below)(const void* held, const void* wanted);
  bool (*is_above)(const void* held, const void* wanted);
  // These three are for a copy in a cell.
  const void* (*copy)(const void* object, Generation born);
  Generation (*born)(const void* copy);
  Destroy destroy;
  std::size_t cell_bytes;
  TreePlace (*find)(const Node* root, const void* key);  // in a tree of only such keys
  bool (*has_nan)(const void* object);                   // null: never
  std::string (*text)(const void* object);
  bool (*read)(std::string_view text, KeySink& sink);
};

struct KeyPart {
  // kPrefix is a text that equals each text which begins with it.
  enum class Kind : std::uint8_t { kUnsigned, kSigned, kFloat, kText, kPrefix, kObject };

  // The inverses of KeyParts::add_signed() and add_float().
  std::int64_t as_signed() const;
  double as_float() const;

  union {
    std::uint64_t number;  // its order as an unsigned number is that of the value
    const void* address;   // of a text or an object
  };
  const ObjectType* type;
  std::uint32_t bytes;  // of a number or a text
  Kind kind;
  bool is_in_record;  // a node may point to the text
};

// Refers to the parts of a key.
struct KeySpan {
  const KeyPart* begin() const { return parts; }
  const KeyPart* end() const { return parts + count; }

  const KeyPart* parts = nullptr;
  unsigned count = 0;
};

// Refers to its texts and objects.
struct KeyParts {
  // A key with more parts is one object. The entry of an index has two keys.
  static constexpr unsigned kOfKeyMax = 8;

  KeyParts() {}  // NOLINT(*-equals-default,*-member-init): only the parts in use are written
  KeyParts(const KeyParts& other) : is_truncated(other.is_truncated) {
    append(other);
  }  // NOLINT(*-member-init)
  KeyParts& operator=(const KeyParts&) = delete;
  operator KeySpan() const { return {parts, count}; }  // NOLINT(*-explicit-*)

  void add_unsigned(std::uint64_t value, std::size_t bytes) {
    add(KeyPart::Kind::kUnsigned, bytes).number = value;
  }
  void add_signed(std::int64_t value, std::size_t bytes);
  void add_float(double value, std::size_t bytes);
  void add_text(const char* first, std::size_t bytes) {
    // No record has a longer text, so a wanted text that is cut here still differs from each key.
    add(KeyPart::Kind::kText, bytes < UINT32_MAX ? bytes : UINT32_MAX).address =
        bytes == 0 ? "" : first;
  }
  void add_object(const void* object, const ObjectType& type);
  void append(KeySpan more);

  unsigned count = 0;
  bool is_truncated = false;  // the caller has given a number that its part cannot hold
  KeyPart parts[2 * kOfKeyMax];

 private:
  // The type of a key bounds the count.
  KeyPart& add(KeyPart::Kind kind, std::size_t bytes) {
    return parts[count++] = {{0}, nullptr, static_cast<std::uint32_t>(bytes), kind, false};
  }
};

// Takes a key while its texts and objects are alive.
class KeySink {
 public:
  virtual void take(const KeyParts& key) = 0;

 protected:
  ~KeySink() = default;
};

// Owns its texts and objects. A key of up to kBytes needs no allocation. Each part counts 24 bytes.
template <std::size_t kBytes>
class KeyCopyOf {
 public:
  KeyCopyOf();
  explicit KeyCopyOf(KeySpan key);
  KeyCopyOf(const KeyCopyOf& other);
  KeyCopyOf& operator=(const KeyCopyOf& other);
  ~KeyCopyOf();

  // Texts within `stays` are not copied. Precondition: `key` does not refer to this copy.
  void assign(KeySpan key, Bytes stays = {});
  void clear();
  bool is_set() const { return key_.count > 0; }
  const KeySpan& parts() const { return key_; }

 private:
  KeySpan key_;  // in one of the two buffers, before its texts
  std::byte* large_ = nullptr;
  std::size_t large_bytes_ : 63 = 0;
  bool has_cells_ : 1 = false;
  alignas(16) std::byte small_[kBytes];
};
// The library has these three sizes. A range is small, because a program may recurse in a loop.
using KeyCopy = KeyCopyOf<256>;
using PrefixOfRange = KeyCopyOf<96>;
using BoundOfRange = KeyCopyOf<48>;

// Where the parts of a key lie in its slot of a node.
struct TreeLayout {
  struct Part {
    KeyPart::Kind kind;
    std::uint8_t bytes;
    std::uint8_t offset;
    const ObjectType* type;
  };

  // `sample` shows the kinds and sizes. `destroy` frees a value; null: the tree has only keys.
  TreeLayout(KeySpan sample, Destroy destroy);
  TreeLayout(const ObjectType& key, Destroy destroy);

  Destroy destroy_cell;
  std::size_t key_bytes = 0;
  bool owns_memory = false;  // a key may have cells
  // For a key without an object: a one, and behind it a bit for each part, which a text sets.
  unsigned shape = 0;
  unsigned count = 0;
  Part parts[2 * KeyParts::kOfKeyMax] = {};
};

}  // namespace varve::detail
