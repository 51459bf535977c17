// Odd programs that the headers permit: keys, readers and changes of maps.
#include <algorithm>
#include <array>
#include <future>
#include <tuple>
#include <vector>

#include "tests/library/headers/odd_programs.h"
#include "tests_headers/files.capnp.h"
#include "varve/log_reader.h"
#include "varve/record_index.h"
#include "varve/record_value.h"
#include "varve/timers.h"

namespace odd {
namespace {

using namespace std::chrono_literals;

varve::MessageBytes file_of(const std::string& name, std::uint64_t size = 0) {
  return varve::make_message<File>([&](File::Builder file) {
    file.setFolder(1);
    file.setName(name);
    file.setSize(size);
  });
}

void grow(File::Builder file) {
  file.setSize(file.getSize() + 1);
}

auto path_of(File::Reader file) {
  return std::pair(file.getFolder(), file.getName());
}

auto tuple_of(File::Reader file) {
  return std::tuple(file.getFolder(), file.getName());
}

struct Files final : varve::RecordState<Change> {
  std::function<void()> in_apply = [] {};
  std::function<void()> in_reset = [] {};
  std::function<void()> in_finish_load = [] {};
  std::atomic<bool> has_expired = false;

  using Names = varve::RecordMap<File, &File::Reader::getName>;
  Names names{*this, "names"};
  varve::RecordIndex<Names, &File::Reader::getSize> by_size{names};
  varve::RecordMap<File, path_of> paths{*this, "paths"};
  varve::RecordMap<File, tuple_of> tuples{*this, "tuples"};
  varve::RecordValue<File> last{*this, "last"};
  varve::Timers timers{*this, "all", [this](const std::string&) { has_expired = true; }};

  varve::Reply apply(varve::TxId, Change::Reader) override {
    in_apply();
    return {.code = names.size()};
  }
  void reset() override { in_reset(); }
  varve::Result<void> finish_load() override {
    in_finish_load();
    return {};
  }
};

// record_map.h: "A Reader is valid until apply() returns" "It shows the record as it was found,
// also after a change of the map."
TEST_F(OddProgram, it_keeps_readers_of_each_kind_through_many_changes) {
  Files state;
  state.in_apply = [&] {
    state.names.put(file_of("a"));
    std::vector<std::pair<File::Reader, std::uint64_t>> kept;
    for (std::uint64_t size = 0; size < 1000; ++size) {
      if (size % 10 == 0) kept.emplace_back(*state.names.find("a"), size);
      if (size % 10 == 2) kept.emplace_back(*state.names.begin(), size);
      if (size % 10 == 4) kept.emplace_back(*state.names.all().begin(), size);
      if (size % 10 == 6) kept.emplace_back(*state.by_size.equal_to(size).begin(), size);
      if (size % 10 == 8) kept.emplace_back(state.last.get(), size);
      state.names.change("a", grow);
      state.last.change(grow);
    }
    state.names.clear();
    for (int i = 0; i < 1000; ++i) state.paths.put(file_of(std::to_string(i), 7));
    for (const auto& [file, size] : kept) EXPECT_EQ(file.getSize(), size);
  };
  commit(*open(state), put_job(1));
}

// record_map.h: "Text is a std::string as a key, also in a pair or a tuple"
TEST_F(OddProgram, it_names_a_text_key_in_each_way_that_makes_a_string) {
  struct OwnName {
    operator std::string() const { return "aa"; }
  };
  Files state;
  state.names.put(file_of(""));
  state.names.put(file_of("aa"));
  state.paths.put(file_of("aa"));
  const std::string text = "aab";
  EXPECT_TRUE(state.names.contains({}));
  EXPECT_TRUE(state.names.contains({"aa"}));
  EXPECT_TRUE(state.names.contains({'a', 'a'}));
  EXPECT_TRUE(state.names.contains({text.data(), 2}));
  EXPECT_TRUE(state.names.contains({text.begin(), text.end() - 1}));
  EXPECT_TRUE(state.names.contains(OwnName()));
  EXPECT_TRUE(state.names.contains(text.substr(0, 2)));
  EXPECT_FALSE(state.names.contains(std::cref(text)));
  EXPECT_FALSE(state.paths.contains({}));
  EXPECT_TRUE(state.paths.contains({1, OwnName()}));
  EXPECT_TRUE(state.paths.contains({1, {text.data(), 2}}));
  EXPECT_TRUE(state.paths.contains(std::pair(1, "aa")));
  EXPECT_TRUE(state.paths.contains({std::piecewise_construct, std::tuple(1), std::tuple(2, 'a')}));
  EXPECT_EQ(state.names.all().after({}).size(), 1U);
  EXPECT_EQ(state.by_size.all().after({0, {}}).size(), 1U);
  EXPECT_TRUE(state.paths.change({1, "aa"}, grow));
  EXPECT_TRUE(state.paths.change({1, "aa"}, [one = std::make_unique<int>(1)](auto file) mutable {
    file.setSize(file.getSize() + (*one)++);
    return "a result that nobody needs";
  }));
  EXPECT_EQ(state.paths.find({1, "aa"})->getSize(), 2U);

  const struct {
    int folder = 1;
    char name[8] = "aa";
  } plain;
  EXPECT_TRUE(state.tuples.empty() && !state.tuples.contains(std::tie(plain.folder, plain.name)));

  bool (Files::Names::* const erase)(const std::string&) = &Files::Names::erase;
  EXPECT_TRUE((state.names.*erase)("aa"));
}

// record_state.h: "make other members anew from them in finish_load() and reset()."
TEST_F(OddProgram, a_reset_and_a_load_put_records) {
  Files first;
  first.in_reset = [&] { first.names.put(file_of("root")); };
  EXPECT_EQ(commit(*open(first), put_job(1)), 1U);
  must(open(first)->checkpoint());

  Files later;
  later.in_finish_load = [&] { std::thread([&] { later.names.put(file_of("root")); }).join(); };
  EXPECT_EQ(commit(*open(later), put_job(2)), 1U);
}

// record_state.h: apply() "Changes the maps."
TEST_F(OddProgram, an_apply_changes_its_maps_on_a_thread_of_its_own) {
  Files state;
  state.in_apply = [&] { std::async([&] { state.names.put(file_of("a")); }).get(); };
  EXPECT_EQ(commit(*open(state), put_job(1)), 1U);
}

// engine.h: "After close() it runs on the caller's thread."
TEST_F(OddProgram, it_changes_its_maps_after_the_close) {
  Files state;
  const auto engine = open(state);
  EXPECT_EQ(commit(*engine, put_job(1)), 0U);
  ASSERT_TRUE(engine->close());
  engine->inspect([&] { state.names.put(file_of("a")); });
  state.names.put(file_of("b"));
  EXPECT_EQ(state.names.size(), 2U);
}

// record_range.h: "A loop may change the map". record_map.h: "Changes the record with this key"
// log_reader.h: "Txids ascend, and those of Varve's own records are left out."
TEST_F(OddProgram, a_feed_takes_each_entry_for_a_transaction) {
  Files state;
  state.in_apply = [&] { EXPECT_TRUE(state.timers.set_at("due", varve::WallTime(1s))); };
  auto engine = open(state);
  commit(*engine, put_job(1));
  ASSERT_TRUE(comes_true([&] { return state.has_expired.load(); }));
  commit(*engine, put_job(2));
  ASSERT_TRUE(engine->close());

  const auto reader = must(varve::LogReader::open({options_.journal}));
  std::vector<std::uint64_t> ids;
  while (ids.size() < 2) {
    for (const varve::LogEntry& entry : must(reader->next()))
      ids.push_back(varve::MessageView(entry.transaction).root<Change>().getPut().getId());
  }
  EXPECT_EQ(ids, std::vector<std::uint64_t>({1, 2}));
}

}  // namespace
}  // namespace odd
