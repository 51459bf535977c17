// For each seed a real writer lives through a random history. Then explain, replay and both kinds
// of diff must say what the model says. VARVE_HISTORY_SEEDS=N tries more seeds.
#include <gmock/gmock.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "base/text/wall_time.h"
#include "fsimage/image_names.h"
#include "tests/support/exhaustive_stride.h"
#include "tests/tools/history/rm_model.h"
#include "tests/tools/history/rm_world.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"

namespace varve::testing {
namespace {

// The model's key and number of a record that a command has printed.
std::pair<std::string, std::uint64_t> entry_of(const std::string& section,
                                               const nlohmann::json& record) {
  const auto number = [&](const char* field) { return record.at(field).get<std::uint64_t>(); };
  const auto key = [&](const std::string& middle, const char* field) {
    return fmt::format("{}/{}{}", section, middle, number(field));
  };
  if (section == "applications") return {key("7/", "id"), number("startTime")};
  if (section == "attempts")
    return {key(fmt::format("7/{}/", number("applicationId")), "number"), number("startTime")};
  if (section == "delegation_tokens") return {key("", "sequenceNumber"), number("renewDate")};
  if (section == "delegation_keys") return {key("", "id"), number("expiryDate")};
  if (section == "reservations")
    return {key("plan/7/", "id"), std::stoul(record.at("allocation").get<std::string>())};
  return {section, number("sequenceNumber")};
}

// The records of `image cat`, or those of one side of `image diff`.
ModelState records_in(const Printed& printed, const std::string& side = "") {
  ModelState state;
  for (const std::string& text : printed.lines()) {
    const auto line = nlohmann::json::parse(text);
    if (!line.contains("record") || !line.value("only_in", "").starts_with(side)) continue;
    const std::string section = line["section"];
    if (!line["record"].is_object()) continue;  // Varve's own table of clients
    EXPECT_TRUE(state.insert(entry_of(section, line["record"])).second) << text;
  }
  return state;
}

ModelState only_in_first(ModelState first, const ModelState& second) {
  std::erase_if(first, [&](const auto& entry) {
    return second.contains(entry.first) && second.at(entry.first) == entry.second;
  });
  return first;
}

class RandomHistory {
 public:
  RandomHistory(std::uint64_t seed, std::map<std::string, unsigned>& counts)
      : world_(seed), rm_(world_, seed % 2 == 0), counts_(counts) {}

  void live() {
    ASSERT_TRUE(rm_.start());
    for (int step = 0; step < 30; ++step) {
      disturb();
      write_batch();
      times_[to_utc(world_.clock().wall_us())] = end();
      world_.run_for(std::chrono::milliseconds(1 + below(5000)));
    }
    const auto is_first = [](const std::string& name) {
      return name.starts_with("edits_0000000000000000001-");
    };
    if (std::ranges::any_of(world_.disk().list("/data/journal"), is_first)) return;
    oldest_ = parse_image_name(world_.disk().list("/data/images").front())->value;
    ++counts_["purged logs"];
  }

  void check_explain(std::uint64_t to) {
    std::set<std::string> keys;
    std::map<std::uint64_t, std::set<std::string>> expected, found;
    for (const auto& [key, value] : at(oldest_))
      expected[oldest_].insert(fmt::format("{} present {}", key, value));
    for (const auto& [txid, state] : states_) {
      for (const auto& [key, value] : state) keys.insert(key);
      if (txid > oldest_ && txid <= to && at(txid - 1) != state)
        expected[txid] = model_changes(at(txid - 1), state);
    }
    const Printed printed =
        rm_.explain({keys.begin(), keys.end()}, {.json = true}, std::to_string(to));
    EXPECT_EQ(printed.problems, "");
    for (const std::string& text : printed.lines()) {
      const auto line = nlohmann::json::parse(text);
      const std::string key = line["key"];
      std::string change = key + " " + line["change"].get<std::string>();
      if (line.contains("record"))
        change += fmt::format(" {}", entry_of(key.substr(0, key.find('/')), line["record"]).second);
      EXPECT_TRUE(found[line["txid"].get<std::uint64_t>()].insert(change).second) << text;
      ++counts_["explained changes"];
    }
    EXPECT_EQ(found, expected);
  }

  void check_replay_and_image_diff() {
    const std::uint64_t txid = any_txid();
    std::erase_if(times_, [&](const auto& time) { return time.second <= oldest_; });
    const auto& [time, txid_then] = *std::next(times_.begin(), below(times_.size()));
    const std::string a = replayed(std::to_string(txid), at(txid));
    const std::string b = replayed(time, at(txid_then));
    const Printed diff = rm_.view(image_diff, {a, b});
    EXPECT_EQ(records_in(diff, a), only_in_first(at(txid), at(txid_then)));
    EXPECT_EQ(records_in(diff, b), only_in_first(at(txid_then), at(txid)));
    counts_["different records"] += diff.lines().size();
  }

  void check_bounds() {
    for (const std::uint64_t txid :
         {std::max<std::uint64_t>(oldest_, 1) - 1, rm_.end_of_log().value + 1})
      EXPECT_THAT(rm_.replay(std::to_string(txid), "/none").problems,
                  ::testing::HasSubstr("is not kept"));
  }

  // Two copies of the log go on with different writers.
  void check_log_diff() {
    const std::uint64_t first_different = rm_.end_of_log().value + 1;
    rm_.stop();
    const SimDiskState common = world_.disk().snapshot();
    std::map<std::string, std::vector<std::byte>> files;
    ASSERT_TRUE(rm_.start("one"));
    write_batch();
    rm_.stop();
    for (const std::string& name : world_.disk().list("/data/journal"))
      files[name] = world_.disk().read_all("/data/journal/" + name);
    world_.disk().restore(common);
    world_.disk().add_directory("/other");
    for (const auto& [name, bytes] : files) world_.disk().write_all("/other/" + name, bytes);
    EXPECT_EQ(rm_.view(log_diff, {"/data", "/other"}).problems, "");
    ASSERT_TRUE(rm_.start("another"));
    rm_.stop();
    EXPECT_THAT(rm_.view(log_diff, {"/data", "/other"}).problems,
                ::testing::HasSubstr(fmt::format("differ from txid {} on", first_different)));
  }

  std::uint64_t end() const { return states_.rbegin()->first; }
  std::uint64_t any_txid() { return std::max<std::uint64_t>(1, oldest_ + below(end() - oldest_)); }

 private:
  std::uint64_t below(std::uint64_t bound) { return world_.random().below(bound); }
  const ModelState& at(std::uint64_t txid) const {
    return std::prev(states_.upper_bound(txid))->second;
  }

  void write_batch(const SubmissionId* id = nullptr) {
    std::vector<rm::Transaction> batch(id != nullptr ? 1 : 1 + below(5));
    std::vector<ModelState> after;
    ModelState state = at(end());
    for (rm::Transaction& transaction : batch) {
      transaction = random_transaction(world_.random(), state);
      after.push_back(state);
    }
    const std::vector<TxId> txids = rm_.write_all(batch, id);
    for (std::size_t i = 0; i < txids.size(); ++i) states_[txids[i].value] = after[i];
  }

  void disturb() {
    ModelState unused;
    const rm::Transaction without_effect = random_transaction(world_.random(), unused);
    const std::uint64_t choice = below(24);
    if (choice < 3) {
      rm_.checkpoint();
    } else if (choice == 3) {
      ASSERT_TRUE(rm_.start());
      ++counts_["restarts"];
    } else if (choice == 4) {
      rm_.write_skipped(without_effect);
      ++counts_["skipped transactions"];
    } else if (choice < 7) {
      ++numbered_.number;
      write_batch(&numbered_);
    } else if (choice < 9 && numbered_.number > 0) {
      rm_.write_all({without_effect}, &numbered_);
      ++counts_["repeated numbers"];
    }
  }

  std::string replayed(const std::string& to, const ModelState& expected) {
    const std::string directory = fmt::format("/replay{:08}", ++counts_["replays"]);
    const Printed printed = rm_.replay(to, directory);
    EXPECT_EQ(printed.exit_status, 0) << printed.problems;
    if (printed.problems.find("within a frame") != std::string::npos) ++counts_["within a frame"];
    EXPECT_EQ(records_in(rm_.view(image_cat, {directory})), expected) << "--to " << to;
    return directory;
  }

  SimWorld world_;
  RmWorld rm_;
  std::map<std::string, unsigned>& counts_;
  std::map<std::uint64_t, ModelState> states_{{0, empty_model_state()}};  // after each txid
  std::map<std::string, std::uint64_t> times_;  // with the last txid at that time
  std::uint64_t oldest_ = 0;                    // state that is kept
  SubmissionId numbered_{.client = {.id = {1, 2}}};
};

TEST(HistoryModel, explain_replay_and_diff_say_what_the_model_says) {
  const char* asked = std::getenv("VARVE_HISTORY_SEEDS");
  const std::uint64_t seeds =
      asked != nullptr ? std::stoul(asked) : (kExhaustiveStride == 1 ? 12 : 4);
  std::map<std::string, unsigned> counts;
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    RandomHistory history(seed, counts);
    history.live();
    history.check_explain(history.end());
    history.check_explain(history.any_txid());
    for (int i = 0; i < 4; ++i) history.check_replay_and_image_diff();
    history.check_bounds();
    history.check_log_diff();
  }
  for (const char* name : {"purged logs", "restarts", "skipped transactions", "repeated numbers",
                           "explained changes", "replays", "within a frame", "different records"}) {
    EXPECT_GT(counts[name], 0u) << name;
    fmt::print("{}: {}\n", name, counts[name]);
  }
}

}  // namespace
}  // namespace varve::testing
