// The parts of which a seed is made. Each sort has one table, and a new part is a new row there.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace varve {
class SimMachineClock;
struct FrameView;
}  // namespace varve

namespace varve::sim {

class Stage;
struct Launch;

// What a kind of journal has. A part names those that it needs.
enum Trait : std::uint16_t {
  kNodes = 1U << 0,
  kThreeNodes = 1U << 1,  // or more
  kTwoNodes = 1U << 2,
  kArbiter = 1U << 3,
  kStore = 1U << 4,
  kFileServer = 1U << 5,
  kStandbys = 1U << 6,
  kThreeReplicas = 1U << 7,  // or more
  kElections = 1U << 8,      // such a journal also keeps all images that its log needs
  kArchive = 1U << 9,
  kOwnDirectory = 1U << 10,
};
using Traits = unsigned;

struct Kind {
  std::string_view name;
  unsigned weight = 0;  // among the kinds that fit the aim of a seed
  std::string_view scheme;
  unsigned nodes = 0;
  unsigned replicas = 0;
  Traits traits = 0;
};

// Something that is on or off for a whole seed.
struct Feature {
  std::string_view name;
  unsigned percent = 0;  // of the seeds
  Traits needs = 0;
  void (*configure)(Stage&, Launch&) = nullptr;  // before each start of a replica
  void (*work)(Stage&) = nullptr;                // in each step
};

// A fault, an operator's action or a trial.
struct Event {
  std::string_view name;
  unsigned weight = 0;  // among the rows of its table
  Traits needs = 0;
  bool (*happen)(Stage&) = nullptr;  // false: it has not happened, or not yet
  // A feature or an action without which it may never happen. A seed that aims at it has that.
  std::string_view helper{};
};

// Two parts that never come together.
struct Exclusion {
  std::string_view one;
  std::string_view other;
  std::string_view reason;
};

std::span<const Kind> kinds();  // site.cc
std::span<const Feature> features();
std::span<const Event> faults();
std::span<const Event> actions();
std::span<const Event> trials();
std::span<const Exclusion> exclusions();  // coverage.cc

// features.cc: the history hears of each transaction and record that a reader has got.
void report_frame(Stage& stage, const std::string& reader, const FrameView& frame);

// age.cc
void age_clock(Stage& stage, SimMachineClock& clock);
void begin_with_an_old_journal(Stage& stage);

// crowd.cc
bool serve_a_crowd(Stage& stage);
bool dial_all_at_once(Stage& stage);

// changes.cc
void size_the_ring(Stage& stage, Launch& launch);
void begin_mirrors(Stage& stage);
void mirrors_have_the_newest_state(Stage& stage);

// queries.cc
void ask_queries(Stage& stage);
void queries_are_answered(Stage& stage);
void begin_watches(Stage& stage);
void a_watch_has_one_request(Stage& stage);
void watchers_have_the_newest_answer(Stage& stage);
// workers.cc
void send_heartbeats(Stage& stage);
void due_timers_expire(Stage& stage);
bool turn_callers_away(Stage& stage);
bool apply_slowly(Stage& stage);

// wrong_address.cc
bool start_at_a_wrong_address(Stage& stage);

// other_cluster.cc
bool lead_a_name_to_another_cluster(Stage& stage);
bool mend_the_names_amid_a_start(Stage& stage);

// checkers.cc
void check_each_tick(Stage& stage);
void check_each_step(Stage& stage);
void audit(Stage& stage);
void the_running_backup_catches_up(Stage& stage);

}  // namespace varve::sim
