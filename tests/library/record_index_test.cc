// Compares indexes, ranges and pages with a std::multimap, through changes, views, images and
// loads.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

#include "library/records/key_as_text.h"
#include "library/records/query_scope.h"
#include "tests/library/crew.h"
#include "tests/library/records/memory_image.h"

namespace varve {
namespace {

using Ranks = std::map<std::string, std::int64_t>;

// Reads the range in pages of seven.
std::string paged(const auto& range, const auto& key_of) {
  std::string text;
  for (auto page = range.first(7);;) {
    text += crew::text_of(page);
    if (!page.has_more()) return text;
    EXPECT_EQ(page.size(), 7U);
    crew::Item::Reader last;
    for (const crew::Item::Reader item : page) last = item;
    page = page.after(key_of(last));
  }
}

void expect_as_model(const Ranks& model, const auto& items, const auto& by_rank,
                     const auto& by_sign, const std::string& prefix, std::int64_t wanted) {
  std::multimap<std::int64_t, std::string> ranked;
  std::string with_prefix;
  std::string negative;
  for (const auto& [key, rank] : model) {
    const std::string text = fmt::format("{}={} ", key, rank);
    ranked.emplace(rank, text);
    if (key.starts_with(prefix)) with_prefix += text;
    if (key.starts_with(prefix) && rank < 0 && rank % 3 != 0) negative += text;
  }
  std::string all;
  std::string equal;
  for (const auto& [rank, text] : ranked) {
    all += text;
    if (rank == wanted) equal += text;
  }
  EXPECT_EQ(crew::text_of(by_rank), all);
  EXPECT_EQ(by_rank.equal_to(wanted).size(), ranked.count(wanted));
  EXPECT_EQ(paged(by_rank.equal_to(wanted),
                  [](crew::Item::Reader item) {
                    return std::pair<std::int64_t, std::string>(item.getRank(), item.getKey());
                  }),
            equal);
  EXPECT_EQ(paged(items.starting_with(prefix),
                  [](crew::Item::Reader item) -> std::string { return item.getKey(); }),
            with_prefix);
  EXPECT_EQ(crew::text_of(by_sign.starting_with(true, prefix)), negative);
  EXPECT_EQ(items.equal_to(prefix).empty(), !model.contains(prefix));
}

std::set<std::string> keys_changed(const StateView& before, const StateView& now) {
  std::set<std::string> keys;
  const auto items_in = [](const StateView& view) -> const detail::FrozenTable& {
    return *dynamic_cast<const FrozenMaps&>(view).sections.at(0);
  };
  items_in(now).each_key_changed_since(
      items_in(before), [&](const detail::KeySource& source, const void* key) {
        if (source.index == 0) keys.insert(text_of_key(*static_cast<const detail::KeySpan*>(key)));
      });
  return keys;
}

TEST(RecordIndex, is_as_a_multimap) {
  for (std::uint32_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    crew::Crew state;
    Ranks model;
    const auto some_rank = [&] { return static_cast<std::int64_t>(random() % 21) - 10; };
    for (int round = 0; round < 24; ++round) {
      const Ranks frozen = model;
      const auto view = state.freeze();
      std::set<std::string> touched;
      for (auto changes = random() % 400; changes > 0; --changes) {
        const std::string key = std::to_string(random() % (std::uint64_t{seed} * seed * 150));
        touched.insert(key);
        if (random() % 4 == 0) {
          EXPECT_EQ(state.items.erase(key), model.erase(key) == 1);
        } else {
          state.items.put(
              crew::request("", key, model[key] = some_rank()).root<crew::Request>().getItem());
        }
      }
      // A loop may change the index that it walks.
      const std::int64_t moved = some_rank();
      for (const crew::Item::Reader item : state.by_rank.equal_to(moved)) {
        touched.insert(item.getKey());
        state.items.change(item.getKey(),
                           [](crew::Item::Builder one) { one.setRank(one.getRank() + 1); });
      }
      for (auto& [key, rank] : model) rank += rank == moved ? 1 : 0;
      std::erase_if(touched, [&](const std::string& key) {
        return !model.contains(key) && !frozen.contains(key);
      });
      EXPECT_EQ(keys_changed(*view, *state.freeze()), touched);

      if (round % 5 == 4) {
        ASSERT_TRUE(varve::load(state, varve::save(state)));
      }
      if (round == 20) {
        state.items.clear();
        model.clear();
      }
      const std::string prefix = std::to_string(random() % 30);
      expect_as_model(model, state.items, state.by_rank, state.by_sign, prefix, some_rank());
      expect_as_model(frozen, state.items.in(*view), state.by_rank.in(*view),
                      state.by_sign.in(*view), prefix, some_rank());
    }
  }
}

TEST(RecordIndex, is_in_no_image_and_in_no_schema) {
  struct Wider : crew::Crew {
    RecordIndex<decltype(items), &crew::Item::Reader::getKey> another{items};
  } wider;
  crew::Crew plain;
  plain.apply(TxId{1}, crew::request("put", "a", 1).root<crew::Request>());
  ASSERT_TRUE(varve::load(wider, varve::save(plain)));
  EXPECT_EQ(crew::text_of(wider.another.equal_to("a")), "a=1 ");
  EXPECT_TRUE(varve::save(wider) == varve::save(plain));
  EXPECT_EQ(wider.schema().compiled, plain.schema().compiled);
  EXPECT_TRUE(wider.find_record("stamp").value().read());
}

}  // namespace
}  // namespace varve
