#include "library/state/program/replay_facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "library/records/change_rule.h"

namespace varve {

static_assert(sizeof(ReplayFacts::Sums) == 32);
static_assert(kVersionOfMapRules == kChecksumLevel && kVersionOfLoopRules == kLoopLevel);

void ReplayFacts::set(const Sums& sums) {
  sums_ = sums;
  std::atomic_ref(detail::MachineHooks::of(machine_).feature_version).store(level());
}

void ReplayFacts::raise_level(std::uint32_t level) {
  Sums raised = sums_;
  raised.level = std::max<std::uint64_t>(raised.level, level);
  set(raised);
}

void ReplayFacts::add_reply(TxId txid, const Reply& reply) {
  if (reply.code != 0) sums_.reply_codes = mixed(mixed(sums_.reply_codes, txid.value), reply.code);
  if (!reply.data.empty())
    sums_.replies = mixed(sums_.replies, keyed_digest_of(as_bytes(reply.data), txid.value));
}

Result<void> ReplayFacts::load(ImageSource& source) {
  loaded_wall_us_ = 0;
  for (const ImageSource::Section& section : source.sections()) {
    loaded_wall_us_ = std::max(loaded_wall_us_, time_in(section.info.name));
    if (section.info.name != kFeatureSection) continue;
    if (section.records != 1 || !has_old_rules())
      return fail(ErrorCode::kDamaged,
                  fmt::format("the image of txid {} has not exactly one record in {}",
                              source.txid().value, kFeatureSection));
    raise_level(kChecksumLevel);  // the program's reset() runs before the record is read
    source.consume(section.info.id, [this](std::uint32_t, const RecordView& one) -> Result<void> {
      const Bytes record = one.record(0);
      const Sums sums = record.size() == sizeof(Sums) ? load_as<Sums>(record) : Sums();
      if (sums.level < kChecksumLevel)
        return fail(ErrorCode::kDamaged, fmt::format("{} has a malformed record", kFeatureSection));
      if (sums.level > newest_level())
        return fail(ErrorCode::kNewerLayout,
                    fmt::format("the image has feature version {}: use the release that wrote it",
                                sums.level));
      set(sums);
      return ok();
    });
  }
  return ok();
}

void ReplayFacts::finish_load() {
  detail::MachineHooks::of(machine_).wall_us = loaded_wall_us_;
}

std::function<void(ImageSink&)> ReplayFacts::freeze() const {
  return [sums = sums_, wall_us = detail::MachineHooks::of(machine_).wall_us](ImageSink& sink) {
    if (wall_us != 0)
      sink.add_section(
          {.name = fmt::format("{}{}", kTimeSectionPrefix, wall_us), .required = false}, {});
    if (sums.level < kChecksumLevel) return;
    RecordProducer produce = [sums, done = false](RecordBuffer& chunk) mutable {
      if (std::exchange(done, true)) return false;
      std::ranges::copy(bytes_of(sums), chunk.add(sizeof(sums)).begin());
      return true;
    };
    sink.add_section({.name = std::string(kFeatureSection)}, {std::move(produce)});
  };
}

}  // namespace varve
