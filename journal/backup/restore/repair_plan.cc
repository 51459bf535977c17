#include "journal/backup/restore/repair_plan.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <set>

#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "editlog/verify/recovery_record.h"
#include "journal/epoch_floor.h"
#include "journal/shared/shared_epochs.h"

namespace varve {
namespace {

// False for a journal node's copy, a backup, and a directory that the journal has left.
bool is_only_home(const Inventory& all) {
  const std::vector<Member>& members = all.facts.newest.members;
  if (all.slots() != nullptr && all.slots()->removed) return false;
  return members.size() == 1 && members[0].address.empty() &&
         (all.small.disk.is_nil() || all.small.disk == members[0].disk);
}

bool is_finalized(const FrameRun& run) {
  const auto name = parse_segment_name(run.file.name);
  return name && name->last;
}

std::optional<TxId> loss_behind(const Inventory& all, const LogPosition& end, bool own_only) {
  std::optional<TxId> upto;
  const auto note = [&](TxId txid) { upto = std::max(upto.value_or(end.txid.next()), txid); };
  for (const LogPosition& trace : all.traces)
    if (all.is_later(trace, end)) note(trace.txid);
  for (const FrameRun& run : all.runs)
    if ((run.own || !own_only) && all.is_later(run.last, end)) note(run.last.txid);
  if (all.named > end.txid) note(all.named);
  return upto;
}

// Without a mark and without the segment in progress, nothing tells where the log ended.
bool end_is_unknown(const Inventory& all) {
  if (all.end_is_named) return false;
  if (all.slots() != nullptr) return all.slots()->tail_unknown;
  return all.small.marks.empty() && std::ranges::none_of(all.runs, [](const FrameRun& run) {
           return run.own && !is_finalized(run);
         });
}

Epoch highest_epoch_in(const Inventory& all, const LogChain& chain) {
  Epoch highest = std::max(all.small.highest_epoch, chain.end.epoch);
  for (const FrameRun& run : all.runs) highest = std::max(highest, run.last.epoch);
  for (const LogPosition& trace : all.traces) highest = std::max(highest, trace.epoch);
  return highest;
}

std::string configuration_at_start(const Inventory& all, const LogChain& chain) {
  if (all.slots() != nullptr && same_frame(all.slots()->start.position, chain.start))
    return all.slots()->start.configuration;
  if (!chain.pieces.empty() && chain.pieces.front().run->opening)
    return encode(*chain.pieces.front().run->opening);
  for (const FoundImage& image : all.images)
    if (image.point && same_frame(image.point->position, chain.start))
      return image.point->configuration;
  Configuration configuration = all.facts.newest;
  configuration.txid = std::min(configuration.txid, chain.start.txid);
  return encode(configuration);
}

Result<RepairPlan> plan_chain(const Inventory& all, const ChainRules& rules) {
  auto chain = best_chain(all, rules);
  if (!chain)
    return fail(ErrorCode::kDamaged,
                fmt::format("{}: no state can be made: the log does not go back to its first "
                            "transaction, and {} has no good image for it",
                            all.folders.home, all.folders.images));
  RepairPlan plan;
  plan.chain = *std::move(chain);
  plan.target = all.folders;
  plan.one_of_several = rules.one_of_several;
  plan.lost_upto = loss_behind(all, plan.chain.end, rules.one_of_several);
  plan.committed = plan.chain.end.txid;
  plan.slots.namespace_id = all.id.namespace_id;
  plan.slots.lineage = all.id.lineage;
  plan.slots.promised = highest_epoch_in(all, plan.chain);
  plan.slots.start = {plan.chain.start, configuration_at_start(all, plan.chain)};
  return plan;
}

void take_epoch(RepairPlan& plan, Uuid writer) {
  plan.takes_epoch = true;
  do {
    ++plan.slots.promised.value;
  } while (std::ranges::count(plan.target.logs, plan.target.log_of(plan.slots.promised)) > 0);
  plan.slots.promised_to = writer;
}

// `disk` names the first writer too.
void found_anew(RepairPlan& plan, LineageId id, std::string address, Uuid disk) {
  SlotState& slots = plan.slots;
  slots.namespace_id = id.namespace_id;
  slots.lineage = id.lineage;
  slots.disk_id = plan.target.shared ? id.namespace_id : disk;
  plan.founder = Member{slots.disk_id, std::move(address), MemberRole::kVoter};
  slots.start.configuration = plan.adapted(slots.start.configuration);
  slots.start.position.digest =
      digest_of_new_start(id.namespace_id, id.lineage, slots.start.configuration);
  take_epoch(plan, disk);
}

// A node keeps its promise. When it may have lost a frame that it acknowledged, its answers do not
// count until a writer has filled it up (protocol R6). A backup never gave a promise.
void stay_a_copy(const Inventory& all, RepairPlan& plan) {
  const SlotState& before = *all.slots();
  plan.slots.disk_id = before.disk_id;
  plan.slots.promised = before.promised;
  plan.slots.promised_to = before.promised_to;
  plan.slots.removed = before.removed;
  plan.slots.tail_unknown =
      before.tail_unknown || (before.promised.value > 0 && (plan.lost_upto || all.open_end));
  plan.committed = plan.chain.start.txid;
  for (const auto& [run, last] : plan.chain.pieces)
    if (same_frame(run->last, last))
      plan.committed = std::max(plan.committed,
                                run->whole_file && is_finalized(*run) ? last.txid : run->committed);
}

Result<std::string> address_of_survivor(const Inventory& all, const RecoveryChoices& choices) {
  if (!choices.address.empty()) return choices.address;
  for (const Member& member : all.facts.newest.members)
    if (member.disk == all.small.disk && !member.address.empty()) return member.address;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} is not the disk of a member: name the node that will serve it with "
                          "--address; for a backup use `varve restore`",
                          all.folders.home));
}

void keep_good_segments(RepairPlan& plan) {
  for (const ChainPiece& piece : plan.chain.pieces) {
    const FrameRun& run = *piece.run;
    const bool closed = is_finalized(run) || &piece == &plan.chain.pieces.back();
    if (run.own && run.whole_file && closed && same_frame(run.last, piece.last))
      plan.kept.insert(&run);
  }
}

const FoundImage* newest_image_on(const Inventory& all, const LogChain& chain) {
  const FoundImage* newest = nullptr;
  for (const FoundImage& image : all.images)
    if (image.point && chain.holds(image.point->position) &&
        (newest == nullptr || image.point->position.txid > newest->point->position.txid))
      newest = &image;
  return newest;
}

void choose_images(const Inventory& all, RepairPlan& plan) {
  std::set<TxId> usable;  // afterwards
  for (const FoundImage& image : all.images) {
    if (!image.own) continue;
    const bool good = image.defect.empty() && !plan.founder;
    if (good && plan.chain.holds(image.point->position))
      usable.insert(image.point->position.txid);
    else if (!good || image.point->position.txid >= plan.chain.start.txid)
      plan.aside.push_back(image.file);
  }
  for (const FoundImage& image : all.images) {
    const bool replaces = std::ranges::count(plan.aside, image.file.name, &FilePath::name) > 0;
    if (replaces && image.point && plan.chain.holds(image.point->position) &&
        usable.insert(image.point->position.txid).second)
      plan.images.push_back(&image);
  }
  const FoundImage* newest = newest_image_on(all, plan.chain);
  if (usable.empty() && plan.chain.start.txid.value > 0 && newest != nullptr)
    plan.images.push_back(newest);
}

// In a shared journal the files of the epochs go aside. No writer touches their logs after that.
bool goes_aside(const Inventory& all, const RepairPlan& plan, const FilePath& file) {
  if (all.folders.shared) return file.folder == all.folders.epochs() && parse_epoch_name(file.name);
  if (file.folder != all.folders.home || file.name == kVersionFile || file.name == kSlotsFile)
    return false;
  if (parse_segment_name(file.name))
    return std::ranges::count(plan.kept, file, &FrameRun::file) == 0;
  return std::ranges::count(all.damage, file.name, &LocatedFinding::file) > 0;
}

void choose_files(const Inventory& all, RepairPlan& plan) {
  if (!plan.takes_epoch) keep_good_segments(plan);
  choose_images(all, plan);
  const bool imports = std::ranges::any_of(plan.chain.pieces,
                                           [](const ChainPiece& piece) { return !piece.run->own; });
  plan.needed = plan.founder || imports || !all.damage.empty() || !plan.aside.empty() ||
                !plan.images.empty() || plan.chain.end.txid > all.verified_end;
  for (const FilePath& file : all.files) {
    if (goes_aside(all, plan, file)) plan.aside.push_back(file);
    plan.number = std::max(plan.number, recovery_number_in(file.name).value_or(0) + 1);
  }
}

// With the header and the footer of each segment, also of the two that a restore and a move add.
std::uint64_t bytes_of_log(const LogChain& chain) {
  std::uint64_t bytes = (chain.pieces.size() + 2) * 2 * kPageBytes;
  for (const ChainPiece& piece : chain.pieces) bytes += piece.run->end_offset - piece.run->offset;
  return bytes;
}

// False: the state needs the oldest segment, or there is none.
bool drop_oldest_segment(LogChain& chain, TxId image) {
  if (chain.pieces.empty()) return false;
  const auto next = std::find_if(chain.pieces.begin() + 1, chain.pieces.end(),
                                 [](const ChainPiece& piece) { return piece.run->opening; });
  if (std::prev(next)->last.txid > image) return false;
  chain.start = std::prev(next)->last;
  chain.pieces.erase(chain.pieces.begin(), next);
  chain.give_start_an_epoch();
  return true;
}

// Log that the state does not need may take a quarter of a budget. The journal needs the rest.
Result<void> fit_into(const Vacancy& place, const Inventory& all, RepairPlan& plan) {
  const FoundImage* image = newest_image_on(all, plan.chain);
  const std::uint64_t budget = place.budget_bytes > 0 ? place.budget_bytes : UINT64_MAX;
  const std::uint64_t for_images = image == nullptr ? 0 : 2 * image->bytes;
  const TxId begun = place.unfinished ? place.unfinished->start.position.txid : TxId();
  const auto is_too_long = [&] {
    const std::uint64_t bytes = bytes_of_log(plan.chain);
    return bytes + for_images > budget || (!place.unfinished && bytes > budget / 4);
  };
  while (image != nullptr && (plan.chain.start.txid < begun || is_too_long()))
    if (!drop_oldest_segment(plan.chain, image->point->position.txid)) break;
  plan.slots.start = {plan.chain.start, configuration_at_start(all, plan.chain)};
  const std::uint64_t needed = bytes_of_log(plan.chain) + for_images;
  if (needed <= budget) return ok();
  return fail(ErrorCode::kNoSpace,
              fmt::format("the state of txid {} needs {} bytes, and the store takes {}: name a "
                          "location with archive=, or an earlier state with --to",
                          plan.chain.end.txid.value, needed, budget));
}

// The epoch of a restore depends on the time, and a run that continues an interrupted restore must
// write the same frames. That run finds only the namespace. So the namespace holds the milliseconds
// of the first run, as a UUID of version 7 does.
constexpr int kRandomBitsBesideDate = 20;

Uuid dated_namespace(Random& random, std::uint64_t wall_us) {
  Uuid id = random.uuid();
  id.high = (wall_us / 1000) << kRandomBitsBesideDate | id.high >> (64 - kRandomBitsBesideDate);
  return id;
}

std::uint64_t date_of_namespace(Uuid id) {
  return (id.high >> kRandomBitsBesideDate) * 1000;
}

// By this disk a later run knows what the same restore has left.
Uuid disk_of_restore(Uuid namespace_id, LineageId from, std::optional<TxId> to) {
  const std::array<std::uint64_t, 6> key = {
      namespace_id.low,       namespace_id.high, from.namespace_id.low,
      from.namespace_id.high, from.lineage,      to.value_or(TxId{UINT64_MAX}).value};
  const Digest digest = digest_of(bytes_of(key));
  return {digest.low, digest.high};
}

}  // namespace

Configuration RepairPlan::adapted(Configuration configuration) const {
  if (!founder) return configuration;
  return {.txid = configuration.txid,
          .members = {*founder},
          .level = configuration.level,
          .lease_ms = configuration.lease_ms};
}

std::string RepairPlan::adapted(const std::string& configuration) const {
  if (!founder) return configuration;
  return encode(adapted(decode_configuration(as_bytes(configuration)).value_or(Configuration())));
}

Result<RepairPlan> plan_recovery(const Inventory& all, const RecoveryChoices& choices,
                                 Random& random, std::uint64_t wall_us) {
  const bool home = is_only_home(all);
  ChainRules rules{.one_of_several = !home && !choices.new_lineage, .skip_lost = choices.skip_lost};
  const auto refuse = [&](const char* why) {
    return fail(ErrorCode::kRefused, all.folders.home + why);
  };
  if (all.folders.shared && !home)
    return refuse(": no log lives here; recover the journal where it lives");
  if (home && !choices.address.empty())
    return refuse(" is not the copy of a node: leave out --address");
  if (rules.one_of_several && choices.skip_lost)
    return refuse(
        " is one of several copies, which must stay equal: --skip-lost needs --new-lineage");
  if (rules.one_of_several && all.slots() == nullptr)
    return refuse(
        " has lost its superblock, and its promise with it: remove the member and add it again; if "
        "the other members are lost too, use --new-lineage");
  const FilePath of_node{all.folders.home, "images"};
  if (!home && all.folders.images != of_node.text() && std::ranges::count(all.files, of_node) > 0)
    return refuse(" is the copy of a node, and has images of its own: leave out --images");
  if (all.slots() != nullptr && all.slots()->cut && rules.one_of_several)
    rules.end_max = all.slots()->cut->txid;

  auto plan = plan_chain(all, rules);
  if (!plan)
    return fail(ErrorCode::kDamaged,
                plan.error().text() +
                    "; name the folder of the images with --images, or another copy with --from");
  plan->slots.promised = epoch_floor(plan->slots.promised, choices.epoch_above, wall_us);
  if (rules.one_of_several) {
    stay_a_copy(all, *plan);
  } else if (choices.new_lineage || plan->lost_upto || end_is_unknown(all) ||
             !plan->chain.holes().empty()) {
    ASSIGN_OR_RETURN(std::string address,
                     home ? Result<std::string>() : address_of_survivor(all, choices));
    if (!home) plan->target.images = all.folders.home + "/images";
    found_anew(*plan, {all.id.namespace_id, all.id.lineage + 1}, std::move(address), random.uuid());
  } else {
    plan->slots.disk_id = all.facts.newest.members.front().disk;
    if (all.folders.shared) take_epoch(*plan, random.uuid());
  }
  choose_files(all, *plan);
  return plan;
}

std::string note_on_epochs(const RepairPlan& plan) {
  return fmt::format(
      "epochs continue above {}, so that no fencing token repeats; --epoch-above chooses another "
      "number",
      plan.slots.promised.value);
}

Result<RepairPlan> plan_restore(const Inventory& all, const RestoreTarget& target,
                                std::optional<TxId> to, Random& random, std::uint64_t wall_us) {
  ASSIGN_OR_RETURN(RepairPlan plan, plan_chain(all, {.end_max = to.value_or(TxId{UINT64_MAX})}));
  const TxId end = plan.chain.end.txid;
  // With `to` the log may end earlier only because a frame is restored whole or not at all.
  const bool within_frame = to && std::ranges::any_of(all.runs, [&](const FrameRun& run) {
                              return run.before.txid <= end && run.last.txid > *to;
                            });
  if (to ? end < *to && !within_frame : plan.lost_upto.has_value())
    return fail(ErrorCode::kDamaged,
                fmt::format("{0} has no good txid {1}: look at it with `varve log verify`, or "
                            "restore the state before it with --to {2}",
                            all.folders.home, end.next().value, end.value));
  if (!to && end_is_unknown(all))
    return fail(ErrorCode::kDamaged,
                fmt::format("{0} has lost its newest files, so more than txid {1} may have been in "
                            "it: restore that state with --to {1}",
                            all.folders.home, end.value));
  plan.lost_upto.reset();
  plan.target = target.folders;
  plan.repeatable = target.beyond.has_value();
  const Vacancy place = target.beyond.value_or(Vacancy());
  if (target.beyond) TRY(fit_into(place, all, plan));
  const Uuid namespace_id =
      place.unfinished ? place.unfinished->namespace_id : dated_namespace(random, wall_us);
  plan.slots.promised =
      epoch_floor(plan.slots.promised, target.epoch_above, date_of_namespace(namespace_id));
  found_anew(plan, {namespace_id, 0}, "", disk_of_restore(namespace_id, all.id, to));
  if (place.unfinished && !same_frame(place.unfinished->start.position, plan.slots.start.position))
    return fail(ErrorCode::kExists,
                "the new location holds a part of another move or restore: finish that one, empty "
                "the location, or name another one");
  if (const FoundImage* image = newest_image_on(all, plan.chain)) plan.images.push_back(image);
  return plan;
}

}  // namespace varve
