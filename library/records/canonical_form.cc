#include "library/records/canonical_form.h"

#include <capnp/any.h>
#include <fmt/format.h>
#include <kj/exception.h>
#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "library/records/pointer_words.h"
#include "varve/capnp.h"

namespace varve {
namespace {

// Positions count words. Each object must begin at `next_`, so each word is read once.
class CanonicalWalk {
 public:
  explicit CanonicalWalk(Bytes message) : message_(message), words_(message.size() / 8) {}

  std::optional<CanonicalForm> run() {
    if (message_.size() % 8 != 0 || !take(1) || (word(0) & 3) != 0 || !follow(0, 0))
      return std::nullopt;
    return follow_unread() && next_ == words_ ? std::optional(form_) : std::nullopt;
  }

  // The end of the objects of these pointers, if they are canonical and begin at `first`.
  std::optional<std::uint64_t> run_part(std::uint64_t pointers, std::uint64_t count,
                                        std::uint64_t first) {
    if (!take(first)) return std::nullopt;
    if (count > 0) unread_.push_back({pointers, pointers + count, 1});
    return follow_unread() ? std::optional(next_) : std::nullopt;
  }

 private:
  bool follow_unread() {
    while (!unread_.empty()) {
      Pointers& last = unread_.back();
      const std::uint64_t from = last.at++;
      const std::uint64_t depth = last.depth;
      if (last.at == last.end) {
        unread_.pop_back();
      } else if (--last.left_in_struct == 0) {
        last.at += last.data_words;
        last.left_in_struct = last.per_struct;
      }
      if (!follow(from, depth)) return false;
    }
    return true;
  }

  // The pointers of a struct or a list that the walk has yet to follow.
  struct Pointers {
    std::uint64_t at;
    std::uint64_t end;
    std::uint64_t depth;
    std::uint16_t data_words = 0;
    std::uint16_t per_struct = 1;
    std::uint16_t left_in_struct = per_struct;
  };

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
    form_.empty_elements += elements;
    return true;
  }

  bool follow(std::uint64_t from, std::uint64_t depth) {
    const std::uint64_t pointer = word(from);
    if (pointer == 0) return true;
    if ((pointer & 2) != 0) return false;
    form_.levels = std::max(form_.levels, depth + 1);
    if (pointer == kEmptyStruct) return true;
    const std::int64_t offset = static_cast<std::int32_t>(pointer) >> 2;
    if (from + 1 + static_cast<std::uint64_t>(offset) != next_) return false;
    return (pointer & 1) == 0 ? pass_structs(1, pointer, depth + 1) : pass_list(pointer, depth + 1);
  }

  // Some struct must need its last word of data, and some struct its last pointer.
  bool pass_structs(std::uint64_t count, std::uint64_t sizes, std::uint64_t depth) {
    const std::uint64_t data = sizes >> 32 & 0xffff;
    const std::uint64_t size = data + (sizes >> 48);
    const std::uint64_t first = next_;
    if (size == 0 || !take(count * size)) return false;
    bool needs_data = data == 0;
    bool needs_pointers = data == size;
    for (std::uint64_t at = first; at < first + count * size; at += size) {
      needs_data = needs_data || word(at + data - 1) != 0;
      needs_pointers = needs_pointers || word(at + size - 1) != 0;
    }
    if (!needs_data || !needs_pointers) return false;
    if (data < size)
      unread_.push_back({first + data, next_, depth, static_cast<std::uint16_t>(data),
                         static_cast<std::uint16_t>(size - data)});
    return true;
  }

  bool pass_list(std::uint64_t pointer, std::uint64_t depth) {
    const unsigned encoding = pointer >> 32 & 7;
    const std::uint64_t count = pointer >> 35;
    const std::uint64_t first = next_;
    if (encoding == 0) return take_empty(count);
    if (encoding == 6) {
      if (count > 0) unread_.push_back({first, first + count, depth});
      return take(count);
    }
    if (encoding < 6) {
      const std::uint64_t bits = list_bits(pointer);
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
  CanonicalForm form_;
  boost::container::small_vector<Pointers, 16> unread_;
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
    const std::optional<CanonicalForm> form = canonical_form_of(message);
    if (form && form->levels > detail::kRequestLevelsMax)
      return fmt::format("it nests {} levels deep, and the limit is {}", form->levels,
                         detail::kRequestLevelsMax);
    if (form && form->empty_elements > detail::request_words_max(message.size()) / 8)
      return fmt::format("it has {} elements of size zero, and a reader follows at most {} words",
                         form->empty_elements, detail::request_words_max(message.size()));
    return error.getDescription().cStr();
  }
}

}  // namespace

std::optional<CanonicalForm> canonical_form_of(Bytes message) {
  return CanonicalWalk(message).run();
}

bool copy_canonical_part(Bytes message, capnp::AnyStruct::Reader part, PartWords& copy) {
  const std::span words(reinterpret_cast<const std::uint64_t*>(message.data()), message.size() / 8);
  const auto bytes = part.getDataSection();
  const std::uint64_t offset = reinterpret_cast<std::uintptr_t>(bytes.begin()) -
                               reinterpret_cast<std::uintptr_t>(message.data());
  // An element of a list of numbers can be read as a struct, and has no whole words then.
  if (offset >= message.size() || offset % 8 != 0 || bytes.size() % 8 != 0) return false;
  const std::uint64_t pointers_at = (offset + bytes.size()) / 8;
  if (pointers_at + part.getPointerSection().size() > words.size()) return false;
  const std::uint64_t data = without_zeros(&words[offset / 8], bytes.size() / 8, 0);
  const auto pointers = words.subspan(
      pointers_at, without_zeros(words.data() + pointers_at, part.getPointerSection().size(), 0));
  const auto leading = std::ranges::find_if(pointers, takes_room);
  const std::uint64_t first =
      leading == pointers.end()
          ? 0
          : target_of(words, pointers_at + static_cast<std::uint64_t>(leading - pointers.begin()));
  const auto end = CanonicalWalk(message).run_part(pointers_at, pointers.size(), first);
  if (!end) return false;

  const std::uint64_t sizes = data << 32U | pointers.size() << 48U;
  copy.reserve(1 + data + pointers.size() + *end - first);
  copy.push_back(sizes == 0 ? kEmptyStruct : sizes);
  copy.insert(copy.end(), &words[offset / 8], &words[offset / 8] + data);
  for (std::uint64_t i = 0; i < pointers.size(); ++i) {
    const std::uint64_t distance =
        pointers.size() - i - 1 + target_of(words, pointers_at + i) - first;
    copy.push_back(takes_room(pointers[i]) ? (pointers[i] & ~kOffsetBits) | distance << 2U
                                           : pointers[i]);
  }
  copy.insert(copy.end(), words.data() + first, words.data() + *end);
  return true;
}

bool is_plainly_canonical(Bytes message) {
  const std::optional<CanonicalForm> form = canonical_form_of(message);
  return form && form->levels + 2 <= detail::kRequestLevelsMax &&
         form->empty_elements <= detail::request_words_max(0) / 8;
}

std::string defect_of_form(Bytes message) {
  return defect_of_message(message, true);
}

bool is_readable(Bytes message) {
  return defect_of_message(message, false).empty();
}

}  // namespace varve
