// The builds of the user's program, and which one each host has. They use the schemas of
// tests/library/books.h. A transaction is a text, but one of the new operation is a message.
//
// Checks: no build applies an operation that it lacks, and all apply a transaction by one version.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/simulation/simulate/tally.h"

namespace varve::sim {

class Host;
class Roster;
class Stage;

// The last one has the new schema too.
enum class Build : std::uint8_t { kFirst, kNewSchema, kTwoVersions };

// Between a transaction of the history and its bytes in the log.
std::string bytes_in_log(const std::string& text);
std::string text_in_history(Bytes transaction);

// A transaction at which apply() throws, and which the state undoes. Its text is "bugNUMBER".
struct Bug {
  bool is_mended = false;
  std::string only_at;                   // a host; empty: all
  std::string kills;                     // a host that dies before it can skip the transaction
  std::optional<bool> has_taken_effect;  // as its submitter was told
};

struct Programs {
  Build build_of(const std::string& host) const;

  Build usual = Build::kFirst;
  Build newest = Build::kFirst;          // that any host ever had
  std::map<std::string, Build> unusual;  // by host
  std::uint64_t outdated = 0;            // how often a host had to get the newest one

  // apply() fails at these; true: the process dies. No other has an effect on the state.
  std::map<std::string, bool> poisons;
  std::optional<TxId> poisoned_at;
  std::set<std::string> poisoned;  // hosts
  std::set<std::string> dead;      // these have died in apply() since the last tick

  std::vector<Bug> bugs;

  std::chrono::nanoseconds apply_time{0};

  // The version and the steps of upgrade(), by the hash of the state after a transaction.
  std::map<std::uint64_t, std::pair<std::uint32_t, std::uint64_t>> rules;
};

class Program final : public Tally {
 public:
  Program(Stage& stage, Host& host);
  ~Program() override;

  SchemaInfo schema() const override;
  Versions versions() const override { return {1, build_ == Build::kTwoVersions ? 2U : 1U}; }
  Reply apply(TxId txid, Bytes transaction) override;
  void add_checksums(std::vector<PartChecksum>& parts) const override;
  // These add the timers.
  std::shared_ptr<const StateView> freeze_for_image() override;
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override;
  Result<void> load(ImageSource& source) override;
  Result<void> finish_load() override;
  void reset() override;

 private:
  void meet_bug(std::size_t number);
  void meet_poison(TxId txid, const std::string& text);

  Stage& stage_;
  Host& host_;
  const Build build_;
  const std::unique_ptr<Roster> roster_;  // null: the seed has no workers
};

// program_changes.cc
void submit_new_operations(Stage& stage);
bool upgrade_the_program(Stage& stage);
bool start_an_old_program(Stage& stage);
bool get_past_poison(Stage& stage);
bool meet_a_bug(Stage& stage);
void tend_the_programs(Stage& stage);
void replays_gave_the_same_states(Stage& stage);

}  // namespace varve::sim
