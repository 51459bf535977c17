#include "journal/node/lease/replica_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

constexpr std::size_t kGoneMax = 16;
constexpr std::chrono::nanoseconds kGoneFor = std::chrono::hours(24);
// A replica that is turned away tries again each second.
constexpr std::chrono::nanoseconds kNamesakeFor = std::chrono::seconds(3);
constexpr std::size_t kNamesakeAddressBytesMax = 300;

}  // namespace

ReplicaTable::Row::Row(ReplicaTable& table, wire::ReplicaInfo replica, PassedQuestions& questions)
    : table_(table), id_(replica.id) {
  CHECK(!table.has_namesake(replica));
  if (!replica.is_engine) table.forget_gone(replica.name);
  table_.entries_.emplace(id_, Entry{std::move(replica), &questions});
  table_.changed_();
}

ReplicaTable::Row::~Row() {
  table_.remember(std::move(table_.entries_.at(id_).replica));
  table_.entries_.erase(id_);
  table_.changed_();
}

void ReplicaTable::Row::update(wire::ReplicaInfo replica) {
  replica.id = id_;
  wire::ReplicaInfo& known = table_.entries_.at(id_).replica;
  const bool changed = known.role != replica.role || known.epoch != replica.epoch ||
                       known.successor != replica.successor || known.checked != replica.checked ||
                       known.arbiter != replica.arbiter ||
                       known.program.failed_at != replica.program.failed_at ||
                       table_.has_vote_between(known.applied, replica.applied);
  known = std::move(replica);
  if (changed) table_.changed_();
}

// Nobody waits for the vote of a replica that has passed the checkpoint record, so passing it may
// decide which state is right (protocol R42).
bool ReplicaTable::has_vote_between(TxId after, TxId last) const {
  return std::ranges::any_of(entries_, [&](const auto& entry) {
    const TxId mark = entry.second.replica.checked.txid;
    return after < mark && mark <= last;
  });
}

bool ReplicaTable::has_namesake(const wire::ReplicaInfo& replica) const {
  return std::ranges::any_of(entries_, [&](const auto& entry) {
    // An Engine fences the one before it, which may have the same name and still be connected.
    const wire::ReplicaInfo& other = entry.second.replica;
    return entry.first == replica.id ||
           (other.name == replica.name && !other.is_engine && !replica.is_engine);
  });
}

bool ReplicaTable::note_turned_away(const wire::ReplicaInfo& replica) {
  for (auto& [id, entry] : entries_) {
    if (id == replica.id || entry.replica.name != replica.name) continue;
    const std::uint64_t told = entry.replica.told_us;
    if (std::exchange(entry.told_at_refusal, told).value_or(told) == told)
      return clock_.now() < entry.namesake_until;
    entry.namesake = fmt::format("this name is used twice, also by a process{}{}: give each "
                                 "replica its own name",
                                 replica.address.empty() ? "" : " at ",
                                 replica.address.substr(0, kNamesakeAddressBytesMax));
    entry.namesake_until = clock_.now() + kNamesakeFor;
    return true;
  }
  return false;
}

std::vector<wire::ReplicaInfo> ReplicaTable::all() const {
  std::vector<wire::ReplicaInfo> all;
  for (const auto& [id, entry] : entries_) {
    if (!entry.replica.is_listed()) continue;
    all.push_back(entry.replica);
    if (entry.namesake.empty() || clock_.now() >= entry.namesake_until) continue;
    std::string& problem = all.back().problem;
    problem += (problem.empty() ? "" : "; ") + entry.namesake;
  }
  return all;
}

void ReplicaTable::remember(wire::ReplicaInfo replica) {
  if (replica.is_engine) return;
  if (gone_.size() == kGoneMax) gone_.erase(gone_.begin());
  replica.since_wall_us = clock_.wall_us();
  gone_.push_back({std::move(replica), clock_.now()});
}

void ReplicaTable::forget_gone(const std::string& name) {
  std::erase_if(gone_, [&](const Gone& gone) { return gone.replica.name == name; });
}

std::vector<wire::ReplicaInfo> ReplicaTable::gone() const {
  std::vector<wire::ReplicaInfo> gone;
  for (const Gone& one : gone_)
    if (clock_.now() - one.since < kGoneFor) gone.push_back(one.replica);
  return gone;
}

PassedQuestions* ReplicaTable::active() const {
  const Entry* active = nullptr;
  for (const auto& [id, entry] : entries_)
    if (entry.replica.role == wire::ReplicaRole::kActive &&
        (active == nullptr || entry.replica.epoch > active->replica.epoch))
      active = &entry;
  return active == nullptr ? nullptr : active->questions;
}

PassedQuestions* ReplicaTable::named(const std::string& name) const {
  for (const auto& [id, entry] : entries_)
    if (entry.replica.name == name && !entry.replica.is_engine) return entry.questions;
  return nullptr;
}

}  // namespace varve
