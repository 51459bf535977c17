#include "library/state/live_state.h"

#include <fmt/format.h>
#include <malloc.h>

#include <atomic>

#include "base/check.h"
#include "base/confidential.h"
#include "base/result.h"
#include "library/records/map_set.h"
#include "library/records/residue_scope.h"
#include "library/state/apply_scope.h"
#include "library/state/image_proof.h"
#include "library/state/map_names.h"
#include "library/state/timer_set.h"

namespace varve {

void LiveState::open(Seams seams, const ApplyNotesOptions& options, const Journal& journal,
                     TxId skip) {
  set_owned(true);
  options_ = options;
  skip_ = skip;
  program_.set_build(options.build);
  program_.suspicions()->set_stops(options.stops_on_suspicion);
  if (checks_ == nullptr) {
    checks_ = std::make_unique<WorkerChecks>(seams, machine_, program_.suspicions());
    if (auto* binding = dynamic_cast<SuspectingMachine*>(&machine_))
      binding->suspicions = program_.suspicions();
  }
  maps_ = dynamic_cast<RecordMaps*>(&machine_);
  if (maps_ != nullptr && upkeep_ == nullptr)
    upkeep_ = std::make_unique<MapUpkeep>(seams, *maps_, [this] { return is_good(); });
  notes_.open(seams, options, journal.namespace_id(), journal.lineage());
}

void LiveState::close() {
  if (checks_ != nullptr) checks_->log_suspicions();
  checks_ = nullptr;
  upkeep_ = nullptr;
  set_owned(false);
}

void LiveState::set_owned(bool is_owned) {
  if (std::exchange(is_owned_, is_owned) == is_owned) return;
  const std::atomic_ref engines(detail::MachineHooks::of(machine_).engines);
  is_owned ? ++engines : --engines;
}

void LiveState::set_loading(bool is_loading) {
  std::atomic_ref(detail::MachineHooks::of(machine_).is_loading).store(is_loading);
}

// Earlier releases have started such a program, and its log may be the only copy of its state.
Result<void> LiveState::check_map_names(const Journal& journal) {
  std::string defect = defect_of_map_names(machine_);
  if (!defect.empty() && applied_.value == 0 && journal.status().last.value == 0)
    return fail(ErrorCode::kInvalidArgument, defect);
  if (defect.empty()) defect = clash_of_map_names(machine_);
  if (defect.empty()) return ok();
  program_.suspicions()->report(Suspicion::kMapName, defect);
  checks_->log_suspicions();
  return ok();
}

void LiveState::report_wrong_page() const {
  if (maps_ == nullptr) return;
  if (std::string text = detail::MapSet::of(*maps_).take_wrong_page(); !text.empty()) [[unlikely]]
    program_.suspicions()->report(Suspicion::kWrongPage, std::move(text));
}

// Stored logs must replay as they did, so a slip keeps its result (R123).
std::optional<ApplyFailure> LiveState::report_slips(TxId txid) {
  report_wrong_page();
  if (maps_ == nullptr || !detail::MapSet::of(*maps_).has_slips()) [[likely]]
    return std::nullopt;
  const std::vector<detail::MapSet::Slip> slips = detail::MapSet::of(*maps_).take_slips();
  if (options_.stops_on_suspicion)
    return ApplyFailure{txid, slips.front().text, ApplyFailure::Cause::kSuspected};
  for (const auto& [kind, text] : slips)
    program_.suspicions()->report(
        static_cast<Suspicion>(static_cast<int>(Suspicion::kMapSlip) + static_cast<int>(kind)),
        txid.value == 0 ? text : fmt::format("at transaction {}, {}", txid.value, text));
  return std::nullopt;
}

Result<void> LiveState::report_slips_of_start() {
  const std::optional<ApplyFailure> failure = report_slips(TxId());
  return failure ? fail(ErrorCode::kRefused, failure->thrown) : ok();
}

std::optional<detail::MapUsage> LiveState::map_usage() const {
  return maps_ == nullptr ? std::nullopt : std::optional(detail::MapSet::of(*maps_).usage());
}

Status::Memory LiveState::memory() const {
  Status::Memory memory{.allocator_bytes = detail::mapped_bytes_of_maps()};
  if (maps_ == nullptr || !is_good()) return memory;
  for (const detail::RecordTable* map : detail::MapSet::of(*maps_).maps()) {
    const detail::MapUsage usage = map->usage();
    memory.maps.push_back({map->name(), usage.records, usage.record_bytes});
    memory.old_bytes += usage.old_bytes;
  }
  return memory;
}

std::vector<std::string> LiveState::suspicions() const {
  report_wrong_page();
  if (checks_ != nullptr) checks_->log_suspicions();
  return program_.suspicions()->all();
}

void LiveState::forget() {
  loaded_ = false;
  failure_.reset();
  on_change_();
}

void LiveState::begin_at(LogPosition position) {
  set_loading(false);
  loaded_ = true;
  ++generation_;
  failure_.reset();
  position_ = position;
  applied_ = position.txid;
  changed_at_ = position.txid;
  known_skip_ = TxId{};
  growth_ = LogGrowth(position.txid);
  notes_.begin_at(position.txid);
  on_change_();
}

Result<void> LiveState::load(ImageSource& source, const SchemaInfo& written) {
  set_loading(true);
  clients_.load(source);
  TRY(program_.load(source, written));
  TRY(image_.emplace(source).compare(written, program_));
  image_checksums_ = options_.accepts_changed_replay ? 0 : checksums_in(source, options_.build);
  TRY(machine_.load(*image_).map_error(error_of_program));
#ifdef __GLIBC__
  // Other threads build the new state, and glibc would not give them the memory of the old one.
  if (generation_ > 0) ::malloc_trim(0);
#endif
  return ok();
}

Result<void> LiveState::finish_load() {
  TRY(clients_.finish_load());
  const Result<void> finished = finish_load_of(machine_).map_error(error_of_program);
  image_.reset();
  TRY(finished);
  TRY(program_.finish_load());
  program_.residue().settle();
  TRY(report_slips_of_start());
  return check_loaded(machine_, image_checksums_);
}

std::string LiveState::load_progress() const {
  if (loaded_) return "it applies the log, and is at txid " + std::to_string(applied_.value);
  return image_ ? image_->progress() : "it fetches or opens an image";
}

Result<void> LiveState::reset() {
  set_loading(true);
  clients_.reset();
  program_.reset();
  reset_state_of(machine_);
  return report_slips_of_start();
}

void LiveState::stop_as_outdated(TxId txid, std::string why) {
  failure_ = ApplyFailure{txid, std::move(why), ApplyFailure::Cause::kOutdated};
}

// Before the user's code gets a transaction. False: it must not.
bool LiveState::enter(const TransactionCursor& transaction) {
  const TxId txid = transaction.txid();
  if (notes_.kills(txid)) [[unlikely]] {
    failure_ = ApplyFailure{txid,
                            fmt::format("the process has ended there twice (to let this build try "
                                        "again, remove {})",
                                        notes_.path()),
                            ApplyFailure::Cause::kDied};
    return false;
  }
  notes_.enter(txid);
  detail::MachineHooks& hooks = detail::MachineHooks::of(machine_);
  hooks.txid = txid;
  hooks.wall_us = transaction.wall_us();
  return true;
}

std::optional<Result<Committed>> LiveState::apply(const TransactionCursor& transaction) {
  const TxId txid = transaction.txid();
  CHECK(is_good() && !unlogged_ && applied_ < txid, applied_.value, txid.value);
  const std::optional<SubmissionId>& id = transaction.id();
  changed_at_ = txid;
  applied_bytes_ += transaction_space(transaction.bytes().size());
  if (id) {
    if (auto answer = clients_.answer(*id)) {
      applied_ = txid;
      return answer;
    }
  }
  Bytes bytes = transaction.bytes();
  if (std::optional<std::string> why = program_.objection_to(bytes)) {
    stop_as_outdated(txid, *std::move(why));
    return std::nullopt;
  }
  if (!enter(transaction)) return std::nullopt;
  const ApplyScope applying(machine_, txid);
  Committed done{txid, {}};
  const ResidueScope residue(program_.residue().in_apply());
  if (program_.follows_another_build() && !options_.accepts_changed_replay) [[unlikely]]
    apply_if_valid(txid, bytes, done.reply);
  else
    failure_ = try_apply(machine_, txid, bytes, done.reply);
  notes_.leave();
  if (!failure_) failure_ = report_slips(txid);
  if (failure_) return std::nullopt;
  notes_.count(txid, done.reply);
  if (id) clients_.note(*id, txid, done.reply);
  applied_ = txid;
  return done;
}

// Protocol R101. A build may have learnt to refuse a poison transaction. An operator can still skip
// that one, if apply() fails at it.
void LiveState::apply_if_valid(TxId txid, Bytes transaction, Reply& reply) {
  std::optional<std::string> why;
  if (options_.stops_on_suspicion)
    why = why_invalid(machine_, transaction);
  else if (checks_ != nullptr)
    checks_->validate_later(txid, transaction);
  if (!why || txid == skip_) failure_ = try_apply(machine_, txid, transaction, reply);
  if (!why || failure_) return;
  stop_as_outdated(txid, fmt::format("another build has written it, and validate() refuses it: {}; "
                                     "use that build or a newer one; if only validate() has become "
                                     "stricter, start once with Options::accept_changed_replay",
                                     confidential(*why)));
}

bool LiveState::apply_record(FrameKind kind, const TransactionCursor& record) {
  const TxId txid = record.txid();
  CHECK(is_good() && kind != FrameKind::kData, txid.value);
  if (kind == FrameKind::kSegmentStart) {
    if (auto why = program_.take(decode_segment_start(record.bytes()).value_or(SegmentStart()))) {
      failure_ = ApplyFailure{txid, *std::move(why), ApplyFailure::Cause::kMisreads};
      return false;
    }
  } else if (kind == FrameKind::kCheckpointMark) {
    program_.residue().take(decode_checkpoint_mark(record.bytes()).value_or(CheckpointMark()));
    notes_.count_from(txid);
  }
  {
    const ApplyScope settling(machine_, txid);
    program_.residue().settle();
  }
  if (kind == FrameKind::kExpiry) return apply_expiry(record);
  if (kind != FrameKind::kProgramVersion) return true;
  const Result<ProgramVersion> version = decode_program_version(record.bytes());
  std::optional<std::string> why =
      version ? program_.objection_to(*version) : version.error().text();
  if (why) {
    stop_as_outdated(txid, *std::move(why));
    return false;
  }
  if (!enter(record)) return false;
  const ResidueScope residue(program_.residue().in_apply());
  const ApplyScope applying(machine_, txid);
  changed_at_ = txid;
  try {
    program_.take(*version);
    if (maps_ != nullptr) detail::MapSet::of(*maps_).reclaim();
  } catch (...) {
    failure_ = failure_of_apply(txid);
  }
  notes_.leave();
  if (!failure_) failure_ = report_slips(txid);
  if (is_good() && version->before > 0) upgraded_at_ = txid;
  return is_good();
}

bool LiveState::apply_expiry(const TransactionCursor& record) {
  const Result<Expiry> expiry = decode_expiry(record.bytes());
  detail::TimerSet* const set = expiry ? detail::TimerSet::find(machine_, expiry->set) : nullptr;
  if (set == nullptr) {
    stop_as_outdated(
        record.txid(),
        !expiry
            ? expiry.error().text()
            : fmt::format(
                  "it has no timers named \"{}\"; use the program that wrote it, or a newer one",
                  expiry->set));
    return false;
  }
  if (!enter(record)) return false;
  const ResidueScope residue(program_.residue().in_apply());
  const ApplyScope applying(machine_, record.txid());
  changed_at_ = record.txid();
  for (const Expiry::Due& due : expiry->timers) {
    try {
      set->expire(due, false);
    } catch (...) {
      failure_ = failure_of_apply(record.txid());
      failure_->thrown +=
          fmt::format(" (at the expiry of {:?} in {})", due.key.substr(0, 100), expiry->set);
      break;
    }
  }
  notes_.leave();
  if (!failure_) failure_ = report_slips(record.txid());
  return is_good();
}

void LiveState::skip(const TransactionCursor& transaction) {
  if (transaction.kind() == FrameKind::kExpiry) {
    const ApplyScope removing(machine_, transaction.txid());
    const Expiry expiry = decode_expiry(transaction.bytes()).value_or(Expiry());
    if (detail::TimerSet* set = detail::TimerSet::find(machine_, expiry.set))
      for (const Expiry::Due& due : expiry.timers) set->expire(due, true);
  }
  changed_at_ = transaction.txid();
  const std::optional<SubmissionId>& id = transaction.id();
  if (id && !clients_.answer(*id)) clients_.note_skipped(*id, transaction.txid());
}

void LiveState::end_frame(LogPosition position) {
  CHECK(is_good() && applied_ <= position.txid, applied_.value, position.txid.value);
  position_ = position;
  applied_ = position.txid;
  if (std::optional<std::string> parts =
          notes_.pass(position, program_, position.txid >= known_skip_))
    failure_ = ApplyFailure{position.txid, *std::move(parts), ApplyFailure::Cause::kChanged};
  if (checks_ != nullptr) checks_->log_suspicions();
  if (upkeep_ != nullptr) upkeep_->on_change();
  on_change_();
}

std::function<void(ImageSink&)> LiveState::freeze() {
  notes_.count_from(applied_);
  growth_.mark(applied_);
  return [machine = checks_ != nullptr ? checks_->freeze()
                                       : freeze_with_samples(machine_, nullptr).declare,
          clients = clients_.freeze(), large = clients_.large_replies().freeze(),
          program = program_.freeze(), checksums = freeze_checksums(machine_, options_.build),
          clears = program_.residue().clears()](ImageSink& image) {
    FreeSectionIds sink(image);
    machine(sink);
    sink.begin_own_sections();
    ClientTable::save(clients, sink);
    LargeReplies::save(large, sink);
    program(sink);
    checksums(sink);
    ResidueRule::save(clears, sink);
  };
}

}  // namespace varve
