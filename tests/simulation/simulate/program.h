// The builds of the user's program, and which one each host has. They use the schemas of
// tests/library/books.h. A transaction is a text, but one of the new operation is a message.
//
// Checks: no build applies an operation that it lacks, and all apply a transaction by one version.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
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

// A transaction at which apply() may fail (verdicts.h). Each needs much memory.
std::string risky_text(Verdicts::Id id);
std::optional<Verdicts::Id> risky_id_in(std::string_view text);

// For Options::build. The revisions of a build differ only in their bugs.
std::string build_name(Build build, unsigned revision);

// The apply() of one build throws at some transactions.
struct Bug {
  std::string build;
  bool is_undone = true;
  std::string only_at{};  // a host; empty: all
  Verdicts::Witness witness = Verdicts::Witness::kAnybody;
  std::set<Verdicts::Id> transactions{};
};

struct Programs {
  Build build_of(const std::string& host) const;
  unsigned revision_of(const std::string& host) const;
  std::string build_name_of(const std::string& host) const;

  Build usual = Build::kFirst;
  Build newest = Build::kFirst;          // that any host ever had
  std::map<std::string, Build> unusual;  // by host
  std::uint64_t outdated = 0;            // how often a host had to get the newest one
  std::uint64_t installs = 0;            // how often a host has got another one

  unsigned revision = 0;                            // the usual one
  unsigned revisions = 0;                           // the highest one
  std::map<std::string, unsigned> other_revisions;  // by host

  // The process dies in the apply() of these. No other poison has an effect on the state.
  std::set<std::string> poisons;
  std::optional<TxId> poisoned_at;
  std::uint64_t endangered_pages = 0;  // how often a host may have lost its apply_notes
  std::set<std::string> dead;          // these hosts have died in apply() since the last tick

  std::vector<Bug> bugs;
  std::map<std::string, bool> short_of_memory;  // by host; true: it undoes the transaction
  unsigned doomed_leaders = 0;                  // the next ones die when their apply() throws
  // The completion of each risky transaction has a copy.
  std::shared_ptr<void> unanswered = std::make_shared<bool>();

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
  void meet_risk(TxId txid, Verdicts::Id id);
  void prepare_to_throw(bool undoes);
  void die();
  void meet_poison(TxId txid, const std::string& text);

  Stage& stage_;
  Host& host_;
  const Build build_;
  const std::string build_name_;
  const std::unique_ptr<Roster> roster_;  // null: the seed has no workers
};

// program_changes.cc
void submit_new_operations(Stage& stage);
bool upgrade_the_program(Stage& stage);
bool start_an_old_program(Stage& stage);
bool get_past_poison(Stage& stage);
// These end each process that has another revision.
void install_revision(Stage& stage, Host& host, unsigned revision);
void install_revision_everywhere(Stage& stage, unsigned revision);
void tend_the_programs(Stage& stage);
void replays_gave_the_same_states(Stage& stage);

// apply_failures.cc
bool meet_a_bug(Stage& stage);
bool let_builds_disagree(Stage& stage);
bool run_out_of_memory(Stage& stage);
bool wait_out_a_lack_of_memory(Stage& stage);
void submit_while_memory_is_short(Stage& stage);

}  // namespace varve::sim
