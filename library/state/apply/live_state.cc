#include "library/state/apply/live_state.h"

#include <fmt/format.h>
#include <malloc.h>

#include <atomic>

#include "base/check.h"
#include "base/confidential.h"
#include "base/result.h"
#include "library/records/map_set.h"
#include "library/records/residue_scope.h"
#include "library/state/apply/apply_scope.h"
#include "library/state/apply/timer_set.h"
#include "library/state/image/image_proof.h"

namespace varve {
namespace {

// A start notes only the changes of this last part of the log, so that a long replay costs no more.
constexpr std::uint64_t kNotedReplayUs = 30'000'000;

// With this code a start tries no older image.
Error as_refusal(const Error& error) {
  return error.with_code(ErrorCode::kRefused);
}

}  // namespace

void LiveState::open(Seams seams, const ApplyNotesOptions& options, const Journal& journal,
                     TxId skip) {
  maps_ = dynamic_cast<RecordMaps*>(&machine_);
  set_owned(true);
  const std::uint64_t now_us = seams.clock.wall_us();
  noted_from_us_ = now_us - std::min(now_us, kNotedReplayUs);
  options_ = options;
  skip_ = skip;
  program_.set_build(options.build);
  if (!seams_) seams_.emplace(seams);
  if (sampler_ == nullptr) sampler_ = std::make_unique<ViewSampler>(seams, machine_);
  if (maps_ != nullptr && upkeep_ == nullptr)
    upkeep_ = std::make_unique<MapUpkeep>(seams, *maps_, [this] { return is_good(); });
  notes_.open(seams, options, journal.namespace_id(), journal.lineage());
}

void LiveState::close() {
  sampler_ = nullptr;
  upkeep_ = nullptr;
  set_owned(false);
}

void LiveState::set_owned(bool is_owned) {
  if (std::exchange(is_owned_, is_owned) == is_owned) return;
  detail::MachineHooks& hooks = detail::MachineHooks::of(machine_);
  if (is_owned) std::atomic_ref(hooks.loop_thread).store(number_of_this_thread());
  const std::atomic_ref engines(hooks.engines);
  is_owned ? ++engines : --engines;
  if (changes_->bytes_max() == 0) return;
  ChangeNotes* const notes = is_owned ? &change_notes_ : nullptr;
  if (maps_ != nullptr) detail::MapSet::of(*maps_).set_notes(notes);
  if (encoded_maps_ != nullptr) encoded_maps_->set_notes(notes);
}

void LiveState::end_changes(const TransactionCursor& transaction) {
  if (change_notes_.bytes().empty() && !change_notes_.is_lost()) return;
  changes_->add(change_notes_, transaction.txid(), transaction.wall_us(), transaction.submitter(),
                checksum_of_maps());
  change_notes_.clear();
}

std::uint64_t LiveState::checksum_of_maps() const {
  if (maps_ == nullptr) return encoded_maps_ == nullptr ? 0 : encoded_maps_->checksum();
  std::uint64_t sum = 0;
  for (const detail::RecordTable* map : detail::MapSet::of(*maps_).maps()) sum += map->checksum();
  return sum;
}

void LiveState::set_loading(bool is_loading) {
  std::atomic_ref(detail::MachineHooks::of(machine_).is_loading).store(is_loading);
}

std::optional<detail::MapUsage> LiveState::map_usage() const {
  return maps_ == nullptr ? std::nullopt : std::optional(detail::MapSet::of(*maps_).usage());
}

Status::Memory LiveState::memory() const {
  Status::Memory memory{.allocator_bytes = detail::mapped_bytes_of_maps()};
  if (!loaded_ || (failure_ && !failure_->is_undone)) return memory;
  if (encoded_maps_ != nullptr) memory.maps = encoded_maps_->usage();
  if (maps_ == nullptr) return memory;
  for (const detail::RecordTable* map : detail::MapSet::of(*maps_).maps()) {
    const detail::MapUsage usage = map->usage();
    memory.maps.push_back({map->name(), usage.records, usage.record_bytes});
    memory.old_bytes += usage.old_bytes;
  }
  return memory;
}

void LiveState::forget() {
  applied_ = confirmed();  // the replica reports this txid during the load
  loaded_ = false;
  awaits_own_skips_ = false;
  unconfirmed_.reset();
  failure_.reset();
  changes_->restart(TxId(), 0);  // no view comes before begin_at(), so no cursor has expired yet
  on_change_();
}

void LiveState::begin_at(LogPosition position) {
  set_loading(false);
  loaded_ = true;
  is_being_replaced_ = false;
  ++generation_;
  failure_.reset();
  position_ = position;
  applied_ = position.txid;
  changed_at_ = position.txid;
  next_skip_ = TxId{};
  dissent_.reset();
  checksums_.begin_at(position.txid);
  growth_ = LogGrowth(position.txid);
  notes_.begin_at(position.txid);
  changes_->restart(position.txid, checksum_of_maps());
  change_notes_.clear();
  on_change_();
}

// The published view goes now, so that the memory never has two states (R171).
void LiveState::begin_replacement() {
  is_being_replaced_ = true;
  on_change_();
}

Result<void> LiveState::load(ImageSource& source, const SchemaInfo& written) {
  set_loading(true);
  clients_.load(source);
  TRY(program_.load(source, written));
  TRY(image_.emplace(source).compare(written, program_));
  image_checksums_ = options_.accepts_changed_replay ? 0 : checksums_in(source, options_.build);
  begin_replacement();
  TRY(machine_.load(*image_).transform_error(error_of_program));
#ifdef __GLIBC__
  // Other threads build the new state, and glibc would not give them the memory of the old one.
  if (generation_ > 0) ::malloc_trim(0);
#endif
  return ok();
}

Result<void> LiveState::finish_load() {
  TRY(clients_.finish_load());
  const Result<void> finished = finish_load_of(machine_).transform_error(error_of_program);
  image_.reset();
  TRY(finished);
  TRY(program_.finish_load());
  program_.residue().settle();
  if (maps_ != nullptr)
    TRY(detail::MapSet::of(*maps_).check_constructor().transform_error(as_refusal));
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
  begin_replacement();
  reset_state_of(machine_);
  return maps_ == nullptr ? ok() : detail::MapSet::of(*maps_).check_constructor();
}

void LiveState::stop_as_outdated(TxId txid, std::string why) {
  failure_ = ApplyFailure{txid, std::move(why), ApplyFailure::Cause::kOutdated};
  failed_.raise();
}

// Runs the program's code for a transaction. False: see failure().
bool LiveState::run(const TransactionCursor& transaction, const std::function<void()>& function) {
  const TxId txid = transaction.txid();
  if (notes_.kills(txid)) [[unlikely]] {
    note_failure({txid,
                  fmt::format("the process has ended there twice (to let this build try again, "
                              "remove {})",
                              notes_.path()),
                  ApplyFailure::Cause::kDied},
                 transaction);
    return false;
  }
  notes_.enter(txid);
  detail::MachineHooks& hooks = detail::MachineHooks::of(machine_);
  const std::uint64_t wall_us_before = std::exchange(hooks.wall_us, transaction.wall_us());
  hooks.txid = txid;
  hooks.submitter = transaction.submitter();
  hooks.has_undone = false;
  const bool is_old = is_starting_ && transaction.wall_us() < noted_from_us_;
  change_notes_.set_bytes_max(is_old ? 0 : changes_->bytes_max());
  try {
    const ApplyScope applying(machine_, txid);
    const ResidueScope residue(program_.residue().in_apply());
    function();
    changed_at_ = txid;
    program_.facts().count_input(transaction, false);
    end_changes(transaction);
    if (!awaits_own_skips_ && !unconfirmed_) notes_.note_applied(txid);
  } catch (...) {
    ApplyFailure failure = failure_of_apply(txid);
    failure.is_undone = hooks.has_undone;
    note_failure(std::move(failure), transaction);
    hooks.wall_us = wall_us_before;
    change_notes_.clear();
  }
  hooks.submitter = {};
  notes_.leave();
  return !failure_;
}

ClientTable::Request LiveState::request_of(const TransactionCursor& transaction) const {
  if (program_.facts().has_old_rules()) return {};
  return {digest_of_request(transaction.bytes()), transaction.wall_us()};
}

std::optional<Result<Committed>> LiveState::apply(const TransactionCursor& transaction) {
  const TxId txid = transaction.txid();
  CHECK(is_good() && !unlogged_ && applied_ < txid, applied_.value, txid.value);
  const std::optional<SubmissionId>& id = transaction.id();
  applied_bytes_ += transaction_space(transaction.bytes().size());
  if (const Skip* const known = known_skip_of(txid)) {
    skip(transaction, *known);
    return fail(refusal_of_skipped(txid, known->reason));
  }
  if (id) {
    if (auto answer = clients_.answer(*id)) {
      applied_ = changed_at_ = txid;
      return answer;
    }
  }
  Bytes bytes = transaction.bytes();
  if (std::optional<std::string> why = program_.objection_to(bytes)) {
    stop_as_outdated(txid, *std::move(why));
    return std::nullopt;
  }
  try {
    if (program_.follows_another_build() && !is_fit_to_apply(txid, bytes)) [[unlikely]]
      return std::nullopt;
  } catch (const std::exception&) {  // validate() has lacked memory, and has changed nothing
    ApplyFailure failure = failure_of_apply(txid);
    failure.is_undone = true;
    note_failure(std::move(failure), transaction);
    return std::nullopt;
  }
  Committed done{txid, {}};
  const auto call = [&] { done.reply = machine_.apply(txid, bytes); };
  if (!run(transaction, std::cref(call))) return std::nullopt;
  notes_.count(txid, done.reply);
  program_.facts().count_reply(txid, done.reply);
  clients_.expire_keys(transaction.wall_us());
  if (id) clients_.note(*id, txid, done.reply, request_of(transaction));
  applied_ = txid;
  return done;
}

// Protocol R101. A build may have learnt to refuse a poison transaction. An operator can still skip
// that one, if apply() fails at it.
bool LiveState::is_fit_to_apply(TxId txid, Bytes transaction) {
  if (options_.accepts_changed_replay) return true;
  const std::optional<std::string> why = why_invalid_or_throw(machine_, transaction);
  if (!why || txid == skip_) return true;
  stop_as_outdated(txid,
                   fmt::format("another build has written it; use that build or a newer one; "
                               "if only validate() has become stricter, or reads the state or "
                               "the clock, start once with Options::accept_changed_replay; "
                               "validate() refuses it: {}",
                               confidential(*why)));
  return false;
}

bool LiveState::apply_record(FrameKind kind, const TransactionCursor& record) {
  const TxId txid = record.txid();
  CHECK(is_good() && kind != FrameKind::kData, txid.value);
  // An image of 0.8.0 lacks the time of its last transaction, and this is the nearest.
  if (std::uint64_t& time = detail::MachineHooks::of(machine_).wall_us;
      time == 0 && program_.has_transactions())
    time = record.wall_us();
  clients_.keys().pass_record(record.wall_us(), record.epoch());
  if (kind == FrameKind::kSkip) {
    later_.pass({decode_skip(record.bytes()).value_or(Skip()), txid});
    return true;
  }
  if (const Skip* const known = known_skip_of(txid)) {
    skip(record, *known);
    return true;
  }
  if (kind == FrameKind::kSegmentStart) {
    const SegmentStart start = decode_segment_start(record.bytes()).value_or(SegmentStart());
    if (auto why = program_.take(start)) {
      failure_ = ApplyFailure{txid, *std::move(why), ApplyFailure::Cause::kMisreads};
      failed_.raise();
      return false;
    }
    if (txid == TxId{1}) program_.facts().raise_level(level_of(start.configuration));
  } else if (kind == FrameKind::kCheckpointMark) {
    program_.residue().take(decode_checkpoint_mark(record.bytes()).value_or(CheckpointMark()));
    notes_.count_from(txid);
  }
  {
    const ApplyScope settling(machine_, txid);
    program_.residue().settle();
    end_changes(record);
  }
  if (kind == FrameKind::kFeatureVersion) return apply_feature_version(record);
  if (kind == FrameKind::kExpiry) return apply_expiry(record);
  if (kind == FrameKind::kChecksums) return apply_checksums(record);
  return kind != FrameKind::kProgramVersion || apply_version(record);
}

bool LiveState::apply_version(const TransactionCursor& record) {
  const Result<ProgramVersion> version = decode_program_version(record.bytes());
  std::optional<std::string> why =
      version ? program_.objection_to(*version) : version.error().text();
  if (why) {
    stop_as_outdated(record.txid(), *std::move(why));
    return false;
  }
  if (!run(record, [&] { program_.take(*version); })) return false;
  if (version->before > 0) upgraded_at_ = record.txid();
  return true;
}

bool LiveState::apply_feature_version(const TransactionCursor& record) {
  const Result<FeatureVersion> feature = decode_feature_version(record.bytes());
  if (!feature || feature->version > newest_level()) {
    stop_as_outdated(record.txid(), "a newer release of Varve has raised the feature version");
    return false;
  }
  program_.facts().raise_level(feature->version);
  changed_at_ = record.txid();
  return true;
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
  const Expiry::Due* last = nullptr;
  const bool has_expired = run(record, [&] {
    for (const Expiry::Due& due : expiry->timers) set->expire(*(last = &due), false);
  });
  if (has_expired || last == nullptr) return has_expired;
  failure_->thrown +=
      fmt::format(" (at the expiry of {:?} in {})", last->key.substr(0, 100), expiry->set);
  // 0.5.0 wrote several timers into one record, and only the last of those is undone.
  failure_->is_undone = failure_->is_undone && expiry->timers.size() == 1;
  return false;
}

// Protocol R156. Another build is at fault when it differs, and so is a start. Later, either this
// replica or its leader may have a corrupt memory, so the state stays for the next vote (R42).
bool LiveState::apply_checksums(const TransactionCursor& record) {
  const TxId txid = record.txid();
  const Checksums logged = decode_checksums(record.bytes()).value_or(Checksums());
  later_.note(txid, record.epoch(), logged);
  if (program_.facts().has_old_rules()) {
    program_.facts().raise_level(kChecksumLevel);
    changed_at_ = txid;
  }
  // The commands of history have no open(), and show whatever their program makes of the log.
  const bool counts = seams_ && txid >= later_.overridden_at();
  const std::string parts = counts ? checksums_.compare(logged) : "";
  const ApplyFailure change{txid, parts, ApplyFailure::Cause::kChanged};
  const bool is_dissent = !parts.empty() && !options_.accepts_changed_replay;
  if (is_dissent && (is_starting_ || logged.build != program_.build())) {
    failure_ = change;
    failed_.raise();
    notes_.forget_own_state();
    return false;
  }
  if (!parts.empty() && !checksums_.must_override())
    seams_->log(is_dissent ? LogLevel::kError : LogLevel::kWarning,
                fmt::format("at transaction {} this state differs from the leader's, in {}: {}",
                            txid.value, parts,
                            is_dissent ? "the next checkpoint compares all replicas"
                                       : "accept_changed_replay lets it pass; remove that option"));
  dissent_.reset();
  if (is_dissent)
    dissent_.emplace(ErrorCode::kRefused,
                     fmt::format("its state differs from the leader's, in {}: apply() depends on "
                                 "more than the transactions, or a memory is corrupt; `varve ha "
                                 "checkpoint` lets the replicas vote",
                                 parts));
  checksums_.pass(logged, !parts.empty());
  return true;
}

void LiveState::end_frame(LogPosition position) {
  CHECK(is_good() && applied_ <= position.txid, applied_.value, position.txid.value);
  position_ = position;
  applied_ = position.txid;
  if (std::optional<std::string> parts = notes_.pass(position, program_, is_past_skips()))
    failure_ = ApplyFailure{position.txid, *std::move(parts), ApplyFailure::Cause::kChanged};
  if (upkeep_ != nullptr) upkeep_->on_change();
  on_change_();
}

std::function<void(ImageSink&)> LiveState::freeze() {
  notes_.count_from(applied_);
  growth_.mark(applied_);
  return [machine = sampler_ != nullptr ? sampler_->freeze()
                                        : freeze_with_samples(machine_, false).declare,
          keys = clients_.keys().freeze(), clients = clients_.freeze(),
          large = clients_.large_replies().freeze(), program = program_.freeze(),
          checksums = freeze_checksums(machine_, options_.build),
          clears = program_.residue().clears()](ImageSink& image) {
    FreeSectionIds sink(image);
    machine(sink);
    sink.begin_own_sections();
    ClientTable::save(clients, sink);
    LargeReplies::save(large, sink);
    IdempotencyKeys::save(keys, sink);
    program(sink);
    checksums(sink);
    ResidueRule::save(clears, sink);
  };
}

}  // namespace varve
