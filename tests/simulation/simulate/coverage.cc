#include "tests/simulation/simulate/coverage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "tests/simulation/simulate/parts.h"

namespace varve::sim {
namespace {

constexpr std::string_view kPairPrefix = "met: ";

constexpr std::string_view kOnlyWithLeases = "its time is promised only where the replicas elect";
constexpr std::string_view kBallotAnew =
    "a request that comes again after its object was deleted makes a ballot anew (R54)";
constexpr std::string_view kFarQuicker = "a leader gives way only to a far quicker standby (R70)";
constexpr std::string_view kNoOwnFiles = "only a node and a file journal have files of their own";

constexpr auto kExclusions = std::to_array<Exclusion>({
    {"caller-elects", "take-over-in-time", kOnlyWithLeases},
    {"caller-elects", "slow-apply", kOnlyWithLeases},
    {"caller-elects", "only-a-majority-works", kOnlyWithLeases},
    {"caller-elects", "leader-dies-in-a-ring", kOnlyWithLeases},
    {"caller-elects", "leader-loses-large-packets", kOnlyWithLeases},
    {"caller-elects", "leader-loses-many-packets", kOnlyWithLeases},
    {"caller-elects", "hundred-clients", kOnlyWithLeases},
    {"caller-elects", "clients-dial-at-once", kOnlyWithLeases},
    {"caller-elects", "idle-leader-loses-large-packets", kOnlyWithLeases},
    {"caller-elects", "one-of-two-fails", kOnlyWithLeases},
    {"caller-elects", "loser-is-lost", kOnlyWithLeases},
    {"caller-elects", "leader-is-deaf", kOnlyWithLeases},
    {"caller-elects", "standby-needs-the-archive", kOnlyWithLeases},
    {"caller-elects", "health-is-tried", "the tools count on the elections of the replicas"},
    {"doubled-verdicts", "arbiter-wiped", kBallotAnew},
    {"doubled-verdicts", "remove", kBallotAnew},
    {"doubled-verdicts", "replace", kBallotAnew},
    {"doubled-verdicts", "new-disk", kBallotAnew},
    {"forward", "disks-go-back", "a replica that forwards counts on what the log has lost"},
    {"queries", "disks-go-back", "a standby answers with what the log has lost"},
    {"watches", "disks-go-back", "a standby answers with what the log has lost"},
    {"changes", "disks-go-back", "a standby answers with what the log has lost"},
    {"services", "disks-go-back", "no replica outlives the disk of its own host"},
    {"shared", "files-vanish", kNoOwnFiles},
    {"shared-elect", "files-vanish", kNoOwnFiles},
    {"nfs", "files-vanish", kNoOwnFiles},
    {"store", "files-vanish", kNoOwnFiles},
    {"store-archive", "files-vanish", kNoOwnFiles},
    {"tight-store", "files-vanish", kNoOwnFiles},
    {"quorum-5", "no-name-server", "its story is made for exactly three nodes"},
    {"far", "leader-loses-many-packets", kFarQuicker},
    {"slow-syncs", "leader-loses-many-packets", kFarQuicker},
});

constexpr auto kTraitTexts = std::to_array<std::pair<Trait, std::string_view>>({
    {kNodes, "journal nodes"},
    {kThreeNodes, "three nodes"},
    {kTwoNodes, "only two nodes"},
    {kArbiter, "an arbiter"},
    {kStore, "its log in a store"},
    {kFileServer, "a file server"},
    {kStandbys, "standbys"},
    {kThreeReplicas, "three replicas"},
    {kElections, "elections"},
    {kArchive, "an archive"},
    {kOwnDirectory, "a directory of its own"},
});

struct Part {
  std::string_view name;
  Traits needs = 0;
};

template <typename Row>
std::vector<Part> parts_of(std::span<const Row> table) {
  std::vector<Part> parts;
  for (const Row& row : table) parts.push_back({row.name, row.needs});
  return parts;
}

std::string text_of(Traits traits) {
  std::vector<std::string_view> texts;
  for (const auto& [trait, text] : kTraitTexts)
    if ((traits & trait) != 0) texts.push_back(text);
  return fmt::format("{}", fmt::join(texts, " and "));
}

const Exclusion* exclusion_of(std::string_view one, std::string_view other) {
  for (const Exclusion& row : exclusions())
    if ((row.one == one && row.other == other) || (row.one == other && row.other == one))
      return &row;
  return nullptr;
}

// Empty: they can meet.
std::string why_impossible(const Part& one, const Part& other) {
  if (const Exclusion* row = exclusion_of(one.name, other.name)) return std::string(row->reason);
  const Traits both = one.needs | other.needs;
  if (std::ranges::any_of(kinds(), [both](const Kind& k) { return (k.traits & both) == both; }))
    return "";
  return "no journal has " + text_of(both);
}

std::string why_impossible(const Kind& kind, const Part& part) {
  if (const Exclusion* row = exclusion_of(kind.name, part.name)) return std::string(row->reason);
  const Traits lacking = part.needs & ~kind.traits;
  return lacking == 0 ? "" : "only a journal with " + text_of(lacking) + " has that";
}

}  // namespace

std::span<const Exclusion> exclusions() {
  return kExclusions;
}

bool exclude_each_other(std::string_view one, std::string_view other) {
  return exclusion_of(one, other) != nullptr;
}

std::string pair_key(std::string_view one, std::string_view other) {
  return fmt::format("{}{} + {}", kPairPrefix, one, other);
}

bool is_pair_key(std::string_view key) {
  return key.starts_with(kPairPrefix);
}

Coverage coverage_of(const Counts& counts) {
  Coverage coverage;
  std::map<std::string, std::vector<std::string>> impossible;  // by reason
  std::string holes;
  const auto judge = [&](const auto& ones, const std::vector<Part>& others) {
    for (const auto& one : ones) {
      for (const Part& other : others) {
        const std::string pair = fmt::format("{} + {}", one.name, other.name);
        if (counts.contains(pair_key(one.name, other.name))) {
          ++coverage.met;
        } else if (const std::string why = why_impossible(one, other); !why.empty()) {
          ++coverage.impossible;
          impossible[why].push_back(pair);
        } else {
          coverage.holes.emplace_back(one.name, other.name);
          holes += fmt::format("never met: {}\n", pair);
        }
      }
    }
  };
  judge(kinds(), parts_of(features()));
  for (const auto& table : {faults(), actions(), trials()}) {
    judge(kinds(), parts_of(table));
    judge(parts_of(features()), parts_of(table));
  }
  judge(parts_of(actions()), parts_of(faults()));
  for (const auto& [why, pairs] : impossible)
    coverage.text += fmt::format("impossible, because {}: {}\n", why, fmt::join(pairs, ", "));
  coverage.text += holes;
  return coverage;
}

std::string list_of_parts() {
  std::string text = "kinds of journal\n";
  for (const Kind& kind : kinds()) text += fmt::format("  {}\n", kind.name);
  const auto add = [&text](std::string_view table, const std::vector<Part>& parts) {
    text += fmt::format("{}\n", table);
    for (const Part& part : parts)
      text += part.needs == 0 ? fmt::format("  {}\n", part.name)
                              : fmt::format("  {:<30} needs {}\n", part.name, text_of(part.needs));
  };
  add("features", parts_of(features()));
  add("faults", parts_of(faults()));
  add("actions", parts_of(actions()));
  add("trials", parts_of(trials()));
  return text;
}

}  // namespace varve::sim
