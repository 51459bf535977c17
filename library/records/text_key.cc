#include "varve/detail/text_key.h"

#include <algorithm>
#include <cstring>

namespace varve::detail {

// Each text of Cap'n Proto begins at a word. Beside a record that is longer than the search, the
// copy of a key costs little.
TextKey TextKey::found_in(Bytes record) const {
  constexpr std::size_t kWordBytes = 8;
  constexpr std::size_t kSearchedBytesMax = 4096;
  if (size_ == 0 || size_ > record.size()) return *this;
  const std::size_t last = std::min(record.size() - size_, kSearchedBytesMax);
  for (std::size_t offset = 0; offset <= last; offset += kWordBytes)
    if (record[offset] == static_cast<std::byte>(*first_) &&
        std::memcmp(&record[offset], first_, size_) == 0)
      return at(record, offset);
  return *this;
}

TextKey TextKey::found_in(Bytes copy, Bytes record) const {
  const std::size_t offset =
      reinterpret_cast<std::uintptr_t>(first_) - reinterpret_cast<std::uintptr_t>(record.data());
  return offset <= record.size() && size_ <= record.size() - offset ? at(copy, offset)
                                                                    : found_in(copy);
}

TextKey TextKey::at(Bytes record, std::size_t offset) const {
  TextKey found(reinterpret_cast<const char*>(record.data()) + offset, size_);
  found.is_in_record_ = true;
  return found;
}

}  // namespace varve::detail
