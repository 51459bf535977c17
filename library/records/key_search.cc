#include "library/records/key_search.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <span>
#include <string_view>
#include <utility>

#include "library/records/key_slots.h"

namespace varve::detail {
namespace {

[[gnu::always_inline]] inline int compare_texts(std::string_view held, const KeyPart& wanted) {
  // Most texts of a node differ within their first two words, and that test needs no call.
  const std::size_t common = std::min<std::size_t>(held.size(), wanted.bytes);
  const auto* const first = reinterpret_cast<const std::byte*>(held.data());
  const auto* const second = static_cast<const std::byte*>(wanted.address);
  if (common >= 8) {
    const std::size_t at =
        word_at(first) != word_at(second) ? 0 : std::min<std::size_t>(8, common - 8);
    const std::uint64_t one = word_at(first + at);
    const std::uint64_t other = word_at(second + at);
    if (one != other) return std::byteswap(one) < std::byteswap(other) ? -1 : 1;
  }
  const int order = common >= 8 && common <= 16 ? 0 : std::memcmp(first, second, common);
  if (order != 0) return order;
  if (held.size() < wanted.bytes) return -1;
  return static_cast<int>(held.size() > wanted.bytes && wanted.kind != KeyPart::Kind::kPrefix);
}

// The texts of a node lie all over the heap. While the search compares the middle one of these
// keys, this fetches the two texts that it may compare next.
[[gnu::always_inline]] inline void prefetch_next_texts(const std::byte* slots, unsigned count,
                                                       std::size_t key_bytes) {
  prefetch_text(slots + (count / 4 * key_bytes));
  prefetch_text(slots + (std::min((count + (count / 2) + 1) / 2, count - 1) * key_bytes));
}

// Most keys have up to three numbers and texts. Their searches are unrolled. Bit i of `kTexts` says
// that part i is a text.
template <unsigned kCount, unsigned kTexts>
class UnrolledProbe {
 public:
  UnrolledProbe(const TreeLayout& layout, KeySpan wanted)
      : key_bytes_(layout.key_bytes), wanted_(wanted.parts) {
    for (unsigned i = 0; i < kCount; ++i) {
      const unsigned unused_bytes = 8 - layout.parts[i].bytes;
      words_[i] = {layout.parts[i].offset - std::ptrdiff_t{unused_bytes},
                   UINT64_MAX << (8 * unused_bytes), wanted.parts[i].number << (8 * unused_bytes)};
    }
  }

  std::size_t key_bytes() const { return key_bytes_; }
  [[gnu::always_inline]] void look_ahead(const std::byte* slots, unsigned count) const {
    if constexpr ((kTexts & 1U) != 0) prefetch_next_texts(slots, count, key_bytes());
  }
  [[gnu::always_inline]] void fetch_texts(const std::byte* slot) const {
    for (unsigned i = 0; i < kCount; ++i)
      if ((kTexts >> i & 1U) != 0) prefetch_text(slot + words_[i].offset);
  }
  [[gnu::always_inline]] bool is_below(const std::byte* slot) const {
    return is_before<false, 0>(slot);
  }
  [[gnu::always_inline]] bool is_not_above(const std::byte* slot) const {
    return is_before<true, 0>(slot);
  }

 private:
  template <bool kOrEqual, unsigned kPart>
  [[gnu::always_inline]] bool is_before(const std::byte* slot) const {
    const Word& word = words_[kPart];
    const auto decide = [&](auto held, auto wanted) {
      if constexpr (kPart + 1 == kCount)
        return kOrEqual ? held <= wanted : held < wanted;
      else
        return held == wanted ? is_before<kOrEqual, kPart + 1>(slot) : held < wanted;
    };
    if constexpr ((kTexts >> kPart & 1U) != 0)
      return decide(compare_texts(text_at(slot + word.offset), wanted_[kPart]), 0);
    else
      return decide(word_at(slot + word.offset) & word.mask, word.wanted);
  }

  // The word that ends with a part, as in number_at().
  struct Word {
    std::ptrdiff_t offset;
    std::uint64_t mask;
    std::uint64_t wanted;
  };

  const std::size_t key_bytes_;
  const KeyPart* const wanted_;
  std::array<Word, kCount> words_{};
};

// `kShape`: a one, and behind it a bit for each part.
template <unsigned kShape>
[[gnu::flatten]] TreePlace find_unrolled(const Node* root, const TreeLayout& layout, KeySpan key) {
  constexpr unsigned kCount = std::bit_width(kShape) - 1;
  return search_tree(root, UnrolledProbe<kCount, kShape - (1U << kCount)>(layout, key));
}
template <unsigned kShape, bool kOrEqual>
[[gnu::flatten]] std::size_t count_unrolled(const Node* root, const TreeLayout& layout,
                                            KeySpan wanted) {
  constexpr unsigned kCount = std::bit_width(kShape) - 1;
  const UnrolledProbe<kCount, kShape - (1U << kCount)> probe(layout, wanted);
  return keys_that_pass(root, layout.key_bytes, [&probe](const std::byte* slot) {
    return kOrEqual ? probe.is_not_above(slot) : probe.is_below(slot);
  });
}
// For one or two leading parts.
constexpr auto kUnrolledCounts =
    []<unsigned... kIndex>(std::integer_sequence<unsigned, kIndex...>) {
      return std::array{count_unrolled<(kIndex / 2) + 2, kIndex % 2 == 1>...};
    }(std::make_integer_sequence<unsigned, 12>());
constexpr auto kUnrolled = []<unsigned... kIndex>(std::integer_sequence<unsigned, kIndex...>) {
  return std::array{find_unrolled<kIndex + 2>...};
}(std::make_integer_sequence<unsigned, 14>());

struct PartsProbe {
  std::size_t key_bytes() const { return layout.key_bytes; }
  void look_ahead(const std::byte* slots, unsigned count) const {
    if (layout.parts[0].kind == KeyPart::Kind::kText)
      prefetch_next_texts(slots, count, key_bytes());
  }
  void fetch_texts(const std::byte* slot) const {
    for (const TreeLayout::Part& part : std::span(layout.parts, layout.count))
      if (part.kind == KeyPart::Kind::kText) prefetch_text(slot + part.offset);
  }
  bool is_below(const std::byte* slot) const { return is_before<false>(slot); }
  bool is_not_above(const std::byte* slot) const { return is_before<true>(slot); }

  // It reads a text only if the parts before that text are equal.
  template <bool kOrEqual>
  [[gnu::always_inline]] bool is_before(const std::byte* slot) const {
    for (unsigned i = 0; i < wanted.count; ++i) {
      const KeyPart& part = wanted.parts[i];
      const std::byte* const at = slot + layout.parts[i].offset;
      if (is_number(part.kind)) {
        const std::uint64_t held = number_at(at, part.bytes);
        if (held != part.number) return held < part.number;
      } else if (part.kind != KeyPart::Kind::kObject) {
        if (const int order = compare_texts(text_at(at), part); order != 0) return order < 0;
      } else {
        const void* const held = object_at(at, *layout.parts[i].type);
        const bool is_last = i + 1 == wanted.count;  // one comparison decides then
        if ((!is_last || !kOrEqual) && part.type->is_below(held, part.address)) return true;
        if ((!is_last || kOrEqual) && part.type->is_above(held, part.address)) return false;
      }
    }
    return kOrEqual;
  }

  const TreeLayout& layout;
  KeySpan wanted;
};

[[gnu::flatten, gnu::noinline]] TreePlace find_any(const Node* root, const TreeLayout& layout,
                                                   KeySpan key) {
  return search_tree(root, PartsProbe{layout, key});
}

// Each loop does one step of all searches, and fetches what the next step reads.
template <typename Probe>
[[gnu::flatten]] void find_side_by_side(const Node* root, const TreeLayout& layout,
                                        std::span<const KeySpan> keys, const void** cells) {
  struct Search {
    Probe probe;
    const Node* node;
    const std::byte* slots = nullptr;
    unsigned low = 0;    // a key that is not above the wanted key, or the first key of the node
    unsigned count = 0;  // of the keys from `low` on, among which the last such key is
  };
  const std::size_t bytes = layout.key_bytes;
  const auto middle = [bytes](const Search& one) {
    return one.slots + ((one.low + (one.count / 2)) * bytes);
  };
  boost::container::static_vector<Search, kSearchesMax> searches;
  for (const KeySpan key : keys) searches.push_back({Probe{layout, key}, root});
  while (true) {
    unsigned widest = 0;
    for (Search& one : searches) {
      one.slots = one.node->slot(0, bytes);
      one.low = 0;
      one.count = one.node->count;
      widest = std::max(widest, one.count);
      __builtin_prefetch(middle(one));
    }
    for (; widest > 1; widest -= widest / 2) {
      for (const Search& one : searches) one.probe.fetch_texts(middle(one));
      for (Search& one : searches) {
        if (one.count < 2) continue;  // the first key of an inner node must not be read
        const unsigned half = one.count / 2;
        one.low += half * static_cast<unsigned>(one.probe.is_not_above(middle(one)));
        one.count -= half;
        __builtin_prefetch(middle(one));
        // The children, or the values, follow the head of the node.
        __builtin_prefetch(reinterpret_cast<const void* const*>(one.node + 1) + one.low);
      }
    }
    if (searches.front().node->is_leaf) break;  // all leaves have one depth
    for (Search& one : searches)
      __builtin_prefetch(one.node = static_cast<const Inner*>(one.node)->children[one.low]);
  }
  for (const Search& one : searches) {
    one.probe.fetch_texts(middle(one));
    const auto* const cell = static_cast<const std::byte*>(cell_at(one.node, one.low));
    __builtin_prefetch(cell);
    __builtin_prefetch(cell + 63);  // the root of a record may begin in the next line
  }
  for (const Search& one : searches) {
    const bool is_found = one.probe.is_not_above(middle(one)) && !one.probe.is_below(middle(one));
    *cells++ = is_found ? cell_at(one.node, one.low) : nullptr;
  }
}

template <unsigned kShape, unsigned kCount = std::bit_width(kShape) - 1>
using ProbeOfShape = UnrolledProbe<kCount, kShape - (1U << kCount)>;
// For keys of one or two parts.
constexpr auto kSideBySide = []<unsigned... kIndex>(std::integer_sequence<unsigned, kIndex...>) {
  return std::array{find_side_by_side<ProbeOfShape<kIndex + 2>>...};
}(std::make_integer_sequence<unsigned, 6>());

}  // namespace

int compare_keys(KeySpan held, KeySpan wanted) {
  for (unsigned i = 0; i < wanted.count; ++i) {
    const KeyPart& one = held.parts[i];
    const KeyPart& other = wanted.parts[i];
    if (is_number(other.kind)) {
      if (one.number != other.number) return one.number < other.number ? -1 : 1;
    } else if (other.kind != KeyPart::Kind::kObject) {
      if (const int order = compare_texts(text_of(one), other); order != 0) return order;
    } else {
      if (other.type->is_below(one.address, other.address)) return -1;
      if (other.type->is_above(one.address, other.address)) return 1;
    }
  }
  return 0;
}

bool is_less_key(const void* one, const void* other) {
  return compare_keys(*static_cast<const KeySpan*>(one), *static_cast<const KeySpan*>(other)) < 0;
}

bool is_below(const TreeLayout& layout, const std::byte* slot, KeySpan key) {
  return PartsProbe{layout, key}.is_below(slot);
}

TreePlace find_key(const Node* root, const TreeLayout& layout, KeySpan key) {
  if (layout.shape - 2 < kUnrolled.size()) return kUnrolled[layout.shape - 2](root, layout, key);
  if (layout.count == 1) return layout.parts[0].type->find(root, key.parts[0].address);
  return find_any(root, layout, key);
}

void find_cells(const Node* root, const TreeLayout& layout, std::span<const KeySpan> keys,
                const void** cells) {
  if (root == nullptr || keys.empty())
    std::fill_n(cells, keys.size(), nullptr);
  else if (layout.shape - 2 < kSideBySide.size())
    kSideBySide[layout.shape - 2](root, layout, keys, cells);
  else
    find_side_by_side<PartsProbe>(root, layout, keys, cells);
}

std::size_t keys_before(const Node* root, const TreeLayout& layout, KeySpan wanted, bool or_equal) {
  const KeyPart& last = wanted.parts[wanted.count - 1];
  if (wanted.count == layout.count && last.kind != KeyPart::Kind::kPrefix &&
      std::ranges::equal(wanted, std::span(layout.parts, layout.count), {}, &KeyPart::type,
                         &TreeLayout::Part::type)) {
    const TreePlace place = find_key(root, layout, wanted);
    return rank_of(root, place) + (or_equal && place.is_found ? 1 : 0);
  }
  if (layout.shape != 0 && wanted.count <= 2) {
    const unsigned first = 1U << wanted.count;
    const unsigned shape = first + (layout.shape & (first - 1));
    return kUnrolledCounts[(2 * (shape - 2)) + (or_equal ? 1 : 0)](root, layout, wanted);
  }
  const PartsProbe probe{layout, wanted};
  return keys_that_pass(root, layout.key_bytes, [&](const std::byte* slot) {
    return or_equal ? probe.is_not_above(slot) : probe.is_below(slot);
  });
}

}  // namespace varve::detail
