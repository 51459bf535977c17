#include "library/state/program/logged_checksums.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace varve {

void LoggedChecksums::begin_at(TxId txid) {
  at_last_record_.reset();
  logged_inputs_ = txid.value == 0 ? std::optional<std::uint64_t>(0) : std::nullopt;
  must_override_ = false;
}

Checksums LoggedChecksums::of_state() const {
  const ReplayFacts::Sums& sums = program_.facts().sums();
  Checksums now{.inputs = sums.inputs, .reply_codes = sums.reply_codes, .replies = sums.replies};
  std::vector<PartChecksum> parts;
  program_.add_checksums(parts);
  for (const PartChecksum& part : parts)
    now.parts.push_back({std::string(part.name), program_.form_of_checksum(part.name), part.value});
  return now;
}

bool LoggedChecksums::is_due() const {
  return !program_.facts().has_old_rules() &&
         (must_override_ || logged_inputs_ != program_.facts().sums().inputs);
}

Checksums LoggedChecksums::next_record(bool is_idle) const {
  // No state has these inputs, so such a record describes none.
  Checksums record{.inputs = UINT64_MAX};
  if (!program_.facts().has_old_rules() && (is_idle || at_last_record_))
    record = is_idle ? of_state() : *at_last_record_;
  record.build = program_.build();
  record.is_current = is_idle;
  record.overrides = must_override_;
  return record;
}

std::string LoggedChecksums::compare(const Checksums& logged) const {
  const bool is_of_now = logged.inputs == program_.facts().sums().inputs;
  if (!is_of_now && (!at_last_record_ || at_last_record_->inputs != logged.inputs)) return "";
  const Checksums own = is_of_now ? of_state() : *at_last_record_;
  std::vector<std::string> names;
  // A part that only one of the two programs has does not count.
  for (const Checksums::Part& part : own.parts) {
    const auto other = std::ranges::find(logged.parts, part.name, &Checksums::Part::name);
    if (other != logged.parts.end() && other->form == part.form && other->value != part.value)
      names.push_back(fmt::format("{:?}", part.name));
  }
  // Where checksums prove the state, a new build may word its replies anew.
  const bool has_checksums = !own.parts.empty() && !logged.parts.empty();
  const bool replies_differ =
      own.reply_codes != logged.reply_codes || (!has_checksums && own.replies != logged.replies);
  if (names.empty() && replies_differ) return "its replies";
  return fmt::format("{}", fmt::join(names, ", "));
}

void LoggedChecksums::pass(const Checksums& logged, bool differs) {
  must_override_ = differs || (must_override_ && !logged.overrides);
  logged_inputs_ = logged.inputs;
  at_last_record_ = of_state();
}

}  // namespace varve
