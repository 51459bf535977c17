#include "library/records/canonical_form.h"

#include <capnp/any.h>
#include <kj/exception.h>

#include <cstdint>
#include <cstring>

#include "varve/capnp.h"

namespace varve {
namespace {

// Below the limits of a MessageView.
constexpr unsigned kPlainDepthMax = 62;
constexpr std::uint64_t kEmptyElementsMax = 1U << 20;

// Positions count words. Each object must begin at `next_`, so each word is read once.
class CanonicalWalk {
 public:
  explicit CanonicalWalk(Bytes message) : message_(message), words_(message.size() / 8) {}

  bool run() {
    return message_.size() % 8 == 0 && take(1) && (word(0) & 3) == 0 && follow(0, 0) &&
           next_ == words_;
  }

 private:
  std::uint64_t word(std::uint64_t at) const {
    std::uint64_t value = 0;
    std::memcpy(&value, message_.data() + 8 * at, 8);
    return value;
  }
  bool take(std::uint64_t words) {
    if (words > words_ - next_) return false;
    next_ += words;
    return true;
  }
  bool take_empty(std::uint64_t elements) {
    empty_elements_ += elements;
    return empty_elements_ <= kEmptyElementsMax;
  }

  bool follow(std::uint64_t from, unsigned depth) {
    constexpr std::uint64_t kEmptyStruct = 0xfffffffc;  // it points at itself
    const std::uint64_t pointer = word(from);
    if (pointer == 0) return true;
    if ((pointer & 2) != 0 || depth >= kPlainDepthMax) return false;
    if (pointer == kEmptyStruct) return true;
    const std::int64_t offset = static_cast<std::int32_t>(pointer) >> 2;
    if (from + 1 + static_cast<std::uint64_t>(offset) != next_) return false;
    return (pointer & 1) == 0 ? pass_structs(1, pointer, depth + 1) : pass_list(pointer, depth + 1);
  }

  // Some struct must need its last word of data, and some struct its last pointer.
  bool pass_structs(std::uint64_t count, std::uint64_t sizes, unsigned depth) {
    const std::uint64_t data = sizes >> 32 & 0xffff;
    const std::uint64_t size = data + (sizes >> 48);
    const std::uint64_t first = next_;
    if (size == 0 || !take(count * size)) return false;
    bool needs_data = data == 0;
    bool needs_pointers = data == size;
    for (std::uint64_t at = first; at < first + count * size; at += size) {
      needs_data = needs_data || word(at + data - 1) != 0;
      needs_pointers = needs_pointers || word(at + size - 1) != 0;
      if (!follow_all(at + data, size - data, depth)) return false;
    }
    return needs_data && needs_pointers;
  }

  bool follow_all(std::uint64_t first, std::uint64_t count, unsigned depth) {
    for (std::uint64_t at = first; at < first + count; ++at)
      if (!follow(at, depth)) return false;
    return true;
  }

  bool pass_list(std::uint64_t pointer, unsigned depth) {
    const unsigned encoding = pointer >> 32 & 7;
    const std::uint64_t count = pointer >> 35;
    const std::uint64_t first = next_;
    if (encoding == 0) return take_empty(count);
    if (encoding == 6) return take(count) && follow_all(first, count, depth);
    if (encoding < 6) {
      const std::uint64_t bits = encoding == 1 ? count : count << (encoding + 1);
      return take((bits + 63) / 64) && (bits % 64 == 0 || word(next_ - 1) >> (bits % 64) == 0);
    }
    if (!take(1)) return false;
    const std::uint64_t tag = word(first);
    const std::uint64_t elements = (tag & UINT32_MAX) >> 2;
    const std::uint64_t size = (tag >> 32 & 0xffff) + (tag >> 48);
    if ((tag & 3) != 0 || elements * size != count) return false;
    return size == 0 ? take_empty(elements) : pass_structs(elements, tag, depth + 1);
  }

  const Bytes message_;
  const std::uint64_t words_;
  std::uint64_t next_ = 0;
  std::uint64_t empty_elements_ = 0;
};

std::string defect_of_message(Bytes message, bool must_be_canonical) {
  if (is_plainly_canonical(message)) return "";
  if (message.empty() || message.size() % sizeof(capnp::word) != 0)
    return "not a whole number of 8-byte words";
  auto aligned = kj::heapArray<capnp::word>(message.size() / sizeof(capnp::word));
  std::memcpy(aligned.asBytes().begin(), message.data(), message.size());
  try {
    MessageView view({reinterpret_cast<const std::byte*>(aligned.begin()), message.size()},
                     MessageView::words_read_max(message.size()));
    capnp::AnyStruct::Reader root = view.root<capnp::AnyStruct>();
    if (must_be_canonical) return view.is_canonical() ? "" : "not in canonical form";
    root.canonicalize();  // follows each pointer
    return "";
  } catch (const kj::Exception& error) {
    return error.getDescription().cStr();
  }
}

}  // namespace

bool is_plainly_canonical(Bytes message) {
  return CanonicalWalk(message).run();
}

std::string defect_of_form(Bytes message) {
  return defect_of_message(message, true);
}

bool is_readable(Bytes message) {
  return defect_of_message(message, false).empty();
}

}  // namespace varve
