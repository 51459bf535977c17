// A map and an index keep each record, whatever type their key function returns.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <vector>

#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"

namespace varve {
namespace {

using warehouse::Shelf;

struct ShortText {
  std::array<char, 32> letters{};
  std::size_t length = 0;
  const char* cStr() const { return letters.data(); }  // NOLINT(readability-identifier-naming)
  const char* begin() const { return letters.data(); }
  std::size_t size() const { return length; }
  auto operator<=>(const ShortText&) const = default;
};

ShortText short_text(Shelf::Reader shelf) {
  ShortText text{.length = shelf.getName().size()};
  std::copy_n(shelf.getName().begin(), text.length, text.letters.begin());
  return text;
}

template <auto key_of>
struct KeyedShelves : RecordState<Shelf> {
  Reply apply(TxId /*txid*/, Shelf::Reader /*shelf*/) override { return {}; }
  RecordMap<Shelf, key_of> map{*this, "shelves"};
  RecordIndex<decltype(map), key_of> index{map};
};

// The names differ only after a zero byte.
MessageBytes shelf_of_height(unsigned height) {
  const std::string name = std::string("a\0", 2) + std::to_string(height);
  return make_message<Shelf>([&](Shelf::Builder shelf) {
    shelf.setName({name.c_str(), name.size()});
    shelf.setHeight(height);
  });
}

template <auto key_of>
void expect_each_shelf_is_kept() {
  KeyedShelves<key_of> state;
  for (unsigned height = 100; height < 200; ++height) state.map.put(shelf_of_height(height));
  ASSERT_EQ(state.map.size(), 100U);
  ASSERT_TRUE(load(state, save(state)));
  unsigned height = 100;
  for (const Shelf::Reader shelf : state.index) {
    ASSERT_EQ(shelf.getHeight(), height++);
    if constexpr (std::is_same_v<typename decltype(state.map)::Key, std::string>) {
      ASSERT_TRUE(state.map.contains(key_of(shelf)));
      ASSERT_EQ(state.index.equal_to(key_of(shelf)).size(), 1U);
    }
    ASSERT_TRUE(state.map.erase(detail::owned(key_of(shelf))));
  }
  EXPECT_EQ(height, 200U);
  EXPECT_EQ(state.index.size(), 0U);
}

TEST(KeyFunction, returns_a_text_with_its_bytes_within_it) {
  expect_each_shelf_is_kept<short_text>();
}

class BufferedText : private ShortText, public kj::StringPtr {
 public:
  explicit BufferedText(const ShortText& text)
      : ShortText(text), kj::StringPtr(letters.data(), length) {}
  BufferedText(const BufferedText& other) : BufferedText(static_cast<const ShortText&>(other)) {}
  using kj::StringPtr::begin, kj::StringPtr::cStr, kj::StringPtr::size;
};
BufferedText buffered_text(Shelf::Reader shelf) {
  return BufferedText(short_text(shelf));
}
TEST(KeyFunction, returns_a_class_that_adds_a_buffer_to_a_view) {
  expect_each_shelf_is_kept<buffered_text>();
}

const ShortText& reused_text(Shelf::Reader shelf) {
  thread_local ShortText text;
  return text = short_text(shelf);
}
TEST(KeyFunction, returns_a_reference_to_a_reused_buffer) {
  expect_each_shelf_is_kept<reused_text>();
}

kj::String heap_text(Shelf::Reader shelf) {
  return kj::heapString(shelf.getName());
}
TEST(KeyFunction, returns_a_text_that_cannot_be_copied) {
  expect_each_shelf_is_kept<heap_text>();
}

struct KeyWithShortText {
  using Reads = Shelf;  // as a reader of Cap'n Proto has it
  ShortText text;
  auto operator<=>(const KeyWithShortText&) const = default;
};
auto parts_that_own(Shelf::Reader shelf) {
  const auto bytes = shelf.getName().asBytes();
  return std::tuple(short_text(shelf), heap_text(shelf), KeyWithShortText{short_text(shelf)},
                    std::vector(bytes.begin(), bytes.end()));
}
TEST(KeyFunction, returns_parts_that_own_their_bytes) {
  expect_each_shelf_is_kept<parts_that_own>();
}

struct PointingText {
  const char* first;
  const char* cStr() const { return first; }  // NOLINT(readability-identifier-naming)
};
static_assert(detail::AnyView<PointingText> && !detail::AnyView<ShortText>);
static_assert(!detail::owns_its_bytes<std::optional<PointingText>>());
static_assert(std::is_convertible_v<capnp::Text::Builder, detail::WholeKey<std::string>>);

}  // namespace
}  // namespace varve
