// A program of its own, because it counts each operator new.
#include <gtest/gtest.h>

#include <cstdlib>
#include <new>
#include <string>

#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"

namespace {
thread_local std::size_t allocations = 0;
}  // namespace

// NOLINTBEGIN(*-no-malloc,*-owning-memory,*-inconsistent-declaration-parameter-name)
[[gnu::noinline]] void* operator new(std::size_t bytes) {
  ++allocations;
  void* const memory = std::malloc(bytes == 0 ? 1 : bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}
[[gnu::noinline]] void operator delete(void* memory) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t /*bytes*/) noexcept {
  std::free(memory);
}
// NOLINTEND(*-no-malloc,*-owning-memory,*-inconsistent-declaration-parameter-name)

namespace varve {
namespace {

using Item = warehouse::Item;

auto id_and_name(Item::Reader item) {
  return std::pair(item.getId(), item.getName());
}

struct Items : RecordState<Item> {
  using RecordState::apply;
  Reply apply(TxId /*txid*/, Item::Reader /*item*/) override { return {}; }
  RecordMap<Item, &Item::Reader::getName> names{*this, "names"};
  RecordMap<Item, id_and_name> pairs{*this, "pairs"};
  RecordIndex<decltype(pairs), &Item::Reader::getName> by_name{pairs};
};

TEST(Allocations, a_look_up_by_a_text_and_a_small_change_need_none) {
  const std::string name(60, 'n');
  const MessageBytes message = make_message<Item>([&](Item::Builder made) {
    made.setId(7);
    made.setName(name);
    made.setCount(1);
  });
  const Item::Reader item = message.root<Item>();
  Items state;
  state.names.put(item);
  state.pairs.put(item);
  const auto raise = [](Item::Builder one) { one.setCount(one.getCount() + 1); };

  const std::size_t before_change = allocations;
  std::size_t hits = state.pairs.change({7, item.getName()}, raise) ? 1 : 0;
  EXPECT_EQ(allocations, before_change);

  const auto view = state.freeze();
  const std::size_t before = allocations;
  for (const bool is_found :
       {state.names.contains(name), state.names.contains(name.c_str()),
        state.names.contains(std::string_view(name)), state.names.find(item.getName()).has_value(),
        state.pairs.contains({7, name}), state.pairs.contains(id_and_name(item)),
        !state.pairs.erase({8, item.getName()}), !state.by_name.starting_with(name).empty()})
    hits += is_found ? 1 : 0;
  for (const Item::Reader found : state.by_name.in(*view).equal_to(item.getName()))
    hits += found.getId();
  EXPECT_EQ(allocations, before);
  EXPECT_EQ(hits, 16U);
}

}  // namespace
}  // namespace varve
