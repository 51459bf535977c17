// A program of its own, because it counts each operator new, and lets any one of them fail.
#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <map>
#include <new>
#include <string>
#include <vector>

#include "library/records/map_set.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"

namespace {
thread_local std::size_t allocations = 0;
thread_local std::size_t failing_allocation = 0;  // 0: none
}  // namespace

// NOLINTBEGIN(*-no-malloc,*-owning-memory,*-inconsistent-declaration-parameter-name)
[[gnu::noinline]] void* operator new(std::size_t bytes) {
  if (++allocations == failing_allocation) throw std::bad_alloc();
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

class LackOfMemory : public testing::Test {
 protected:
  LackOfMemory() { fill(); }

  // Cap'n Proto's builder survives no failure of a small allocation, so each message is made once.
  void put(std::uint64_t id, std::size_t name_bytes) {
    const auto fill = [&](Item::Builder made) {
      made.setId(id);
      made.setName(std::string(name_bytes, 'n') + std::to_string(id));
    };
    const std::pair key(id, name_bytes);
    if (!messages_.contains(key)) messages_.emplace(key, make_message<Item>(fill));
    const MessageBytes& message = messages_.at(key);
    detail::MapSet::of(state_).applied() = message.bytes();  // then put() needs no builder either
    state_.names.put(message.root<Item>());
    state_.pairs.put(message.root<Item>());
  }

  void fill() {
    detail::MapSet::of(state_).reset();
    for (std::uint64_t id = 0; id < 200; ++id) put(id, 40);
  }

  // It splits and merges nodes, and has large records and a clear().
  void change_much() {
    for (std::uint64_t id = 190; id < 230; ++id) put(id, id % 8 == 0 ? 5000 : 40);
    for (std::uint64_t id = 0; id < 150; ++id)
      state_.pairs.erase({id, std::string(40, 'n') + std::to_string(id)});
    state_.pairs.clear();
    put(1, 5000);
  }

  std::vector<std::uint64_t> content() const {
    std::vector<PartChecksum> parts;
    state_.add_checksums(parts);
    std::vector<std::uint64_t> all{parts.at(0).value, parts.at(1).value};
    for (const Item::Reader item : state_.names.all()) all.push_back(item.getId());
    for (const Item::Reader item : state_.pairs.all()) all.push_back(item.getId());
    for (const Item::Reader item : state_.by_name.all()) all.push_back(item.getId());
    return all;
  }

  bool& has_undone() { return detail::MachineHooks::of(state_).has_undone; }

  // False: it has thrown std::bad_alloc.
  bool transact(const std::function<void()>& change, std::size_t failing = 0) {
    has_undone() = false;
    const std::function<Reply()> apply = [&] { return change(), Reply(); };
    failing_allocation = failing == 0 ? 0 : allocations + failing;
    KJ_DEFER(failing_allocation = 0);
    try {
      detail::MapSet::of(state_).transact(apply);
      return true;
    } catch (const std::bad_alloc&) {
      return false;
    }
  }

  // Each allocation of the transaction fails once, while a view shares the trees.
  void fail_each_allocation(const std::function<void()>& change) {
    const std::vector<std::uint64_t> before = content();
    ASSERT_TRUE(transact(change));
    const std::vector<std::uint64_t> after = content();
    for (std::size_t failing = 1;; ++failing) {
      SCOPED_TRACE(failing);
      fill();
      ASSERT_TRUE(!transact([] { throw std::bad_alloc(); }) && has_undone());
      ASSERT_EQ(content(), before) << "the reset has left something of the last round";
      const auto view = state_.freeze();
      const std::size_t first = allocations;
      const bool has_applied = transact(change, failing);
      if (allocations < first + failing) break;
      if (has_applied || has_undone()) {
        ASSERT_EQ(content(), has_applied ? after : before);
      }
      undone_ += has_undone() ? 1 : 0;
      torn_ += detail::MapSet::of(state_).is_torn() ? 1 : 0;
      ASSERT_EQ(state_.by_name.in(*view).size(), 200U);
    }
  }

  std::map<std::pair<std::uint64_t, std::size_t>, MessageBytes> messages_;
  Items state_;
  std::size_t undone_ = 0;
  std::size_t torn_ = 0;
};

TEST_F(LackOfMemory, R150_an_absurd_size_in_the_program_is_undone) {
  const std::vector<std::uint64_t> before = content();
  EXPECT_FALSE(transact([&] {
    change_much();
    put(std::vector<char>(std::size_t{1} << 60U).size() + allocations, 1);
  }));
  EXPECT_TRUE(has_undone());
  EXPECT_EQ(content(), before);
}

TEST_F(LackOfMemory, R150_it_is_undone_or_a_reset_mends_the_maps) {
  fail_each_allocation([&] { change_much(); });
  EXPECT_GT(undone_, 0U);
  EXPECT_GT(torn_, 0U);
}

TEST_F(LackOfMemory, R150_a_reset_mends_the_maps_after_a_failed_undo) {
  fail_each_allocation([&] {
    for (std::uint64_t id = 195; id < 205; ++id) put(id, 5000);
    throw Rollback({});
  });
}

TEST_F(LackOfMemory, R150_a_program_that_catches_it_commits_no_torn_map) {
  fail_each_allocation([&] {
    try {
      put(7, 5000);
    } catch (const std::bad_alloc&) {
      if (!detail::MapSet::of(state_).is_torn()) throw;
    }
  });
  EXPECT_GT(torn_, 0U);
}

}  // namespace
}  // namespace varve
