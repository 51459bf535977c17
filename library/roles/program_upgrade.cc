#include "library/roles/program_upgrade.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/wire/program_rules.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kUpgradeLookInterval{100};
// How long to wait for the first reports of the other replicas. A replica that is told to lead
// right at its start has received none yet.
constexpr std::chrono::seconds kFirstReportTimeout{5};

}  // namespace

wire::ProgramInfo info_of(const ProgramState& program) {
  return {program.versions().oldest, program.versions().newest,   program.version(),
          program.own().digest(),    program.in_force().digest(), program.residue().matters()};
}

Status::Program status_of(const ProgramState& program) {
  return {program.version(), program.versions().newest, program.own_is_in_force()};
}

SchemaInfo ProgramUpgrade::schema_to_claim() const {
  const bool is_own = program_.own_is_in_force() || may_put_schema_in_force();
  return is_own ? program_.own_for_segments() : program_.in_force().info;
}

// Passes force = true to ignore the replicas that are not live. Only live replicas compare their
// states at a mark.
bool ProgramUpgrade::marks_clear_residue() const {
  return program_.residue().clears() && all_can_clear_residue(true);
}

bool ProgramUpgrade::all_can_clear_residue(bool force) const {
  const std::optional<KnownReplicas> known = replicas_();
  const auto can = [](const wire::ReplicaInfo& one) { return one.program.can_clear_residue; };
  return known && std::ranges::all_of(known->there, can) &&
         (force || std::ranges::all_of(known->away, can));
}

// Commits a checkpoint mark that makes all replicas clear the residue in their unions (R100). The
// function does nothing while some replica cannot do that, and a later finalize() then commits the
// mark.
Task<Result<void>> ProgramUpgrade::clear_residue(bool force) {
  if (!program_.residue().matters() || program_.residue().clears()) co_return ok();
  co_await hear_of_the_others();
  if (!all_can_clear_residue(force)) co_return ok();
  std::string mark = encode(CheckpointMark{.clears_residue = true});
  const Result<TxId> marked =
      co_await log_.apply_record(FrameKind::kCheckpointMark, std::move(mark));
  if (!marked) co_return fail(marked.error().within("clearing the residue in unions"));
  co_return ok();
}

Task<Result<void>> ProgramUpgrade::begin(std::uint32_t level) {
  // An older log is raised to feature version 6 in two steps: first the configuration, then a
  // record in the log (R46). On a quorum the writer has already taken the first step. This is the
  // second.
  CO_TRY(co_await log_.begin_new_rules());
  level_ = std::max(level, kBaseLevel);
  CO_TRY(co_await log_level());  // completes a raise_level() that was interrupted
  if (program_.facts().level() < newest_level())
    seams_.log(LogLevel::kWarning,
               fmt::format("the log has feature version {}, so the maps keep the results of an "
                           "older release; run `varve ha finalize-upgrade` when all hosts are "
                           "upgraded",
                           program_.facts().level()));
  queue_.set_gate(program_.gate());
  if (!program_.has_transactions() && program_.version() < program_.versions().newest)
    CO_TRY(co_await begin_new_log());
  if (!program_.has_transactions()) CO_TRY(co_await clear_residue(true));
  CHECK(program_.version() >= program_.versions().oldest, program_.version());
  if (!program_.own_is_in_force()) tasks_.add(await_the_others());
  co_return ok();
}

Task<void> ProgramUpgrade::hear_of_the_others() {
  const std::chrono::nanoseconds until = seams_.clock.now() + kFirstReportTimeout;
  while (!replicas_() && seams_.clock.now() < until)
    co_await seams_.clock.after(kUpgradeLookInterval / 10);
}

// A log without transactions has nothing to replay by older rules, so it gets the newest version at
// once.
Task<Result<void>> ProgramUpgrade::begin_new_log() {
  co_await hear_of_the_others();
  const Result<TxId> raised = co_await raise_version(true);
  if (raised) co_return ok();
  const Error why = raised.error().within(
      fmt::format("giving the new log version {} of the program", program_.versions().newest));
  if (why.code() != ErrorCode::kRefused || program_.version() < program_.versions().oldest)
    co_return fail(why);
  seams_.log(LogLevel::kWarning,
             fmt::format("{}; it begins with version {}", why.text(), program_.version()));
  co_return ok();
}

Task<void> ProgramUpgrade::await_the_others() {
  while (!program_.own_is_in_force()) {
    if (may_put_schema_in_force()) co_return put_schema_in_force();
    co_await seams_.clock.after(kUpgradeLookInterval);
  }
}

// The schema of a newer program version stays inactive until the operator has run `varve ha
// finalize-upgrade`. So a rollback to the old program is sure to work until then.
bool ProgramUpgrade::may_put_schema_in_force() const {
  return program_.version() == program_.versions().newest && check_all_can_follow(false);
}

Result<void> ProgramUpgrade::check_all_can_follow(bool force) const {
  const wire::ProgramInfo own = info_of(program_);
  if (!awaits_upgrade(own)) return ok();
  std::optional<KnownReplicas> known = replicas_();
  if (!known) return fail(ErrorCode::kBusy, "it is not known yet which replicas there are");
  if (force) known->away.clear();
  const std::vector<std::string> behind = who_cannot_follow(own, known->there, known->away);
  if (behind.empty()) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("not all replicas could follow: {}", fmt::join(behind, "; ")));
}

// Activates the program's schema. The submit queue's gate refuses transactions that do not fit the
// active schema. The writer gets the new schema first, which makes it begin a new segment. Only
// then does the gate change, so no transaction of the new schema goes into an old segment.
void ProgramUpgrade::put_schema_in_force() {
  CHECK(program_.version() == program_.versions().newest, program_.version());
  log_.writer().set_schema(program_.own().info);
  program_.put_own_schema_in_force();
  queue_.set_gate(program_.gate());
  seams_.log(LogLevel::kInfo, "the schema of this program is active");
}

Task<Result<TxId>> ProgramUpgrade::raise_version(bool force) {
  CO_TRY(check_all_can_follow(force));
  const ProgramVersion record{program_.versions().newest,
                              program_.has_transactions() ? program_.version() : 0};
  CO_ASSIGN_OR_RETURN(const TxId txid,
                      co_await log_.apply_record(FrameKind::kProgramVersion, encode(record)));
  if (program_.version() == record.version) co_return txid;
  co_return fail(
      ErrorCode::kRefused,
      fmt::format("upgrade() has thrown, so transaction {} is skipped, and the log keeps "
                  "program version {}; the leader's log has the exception",
                  txid.value, program_.version()));
}

Task<Result<std::string>> ProgramUpgrade::finish_version_in_force() {
  std::vector<std::string> done;
  if (!program_.own_is_in_force()) {
    put_schema_in_force();
    done.emplace_back("the program's new schema is active");
  }
  if (program_.version() > 1) {
    const Result<TxId> image = co_await log_.see_to_image_of_version();
    if (!image)
      co_return fail(image.error().within(
          fmt::format("program version {} has no image yet", program_.version())));
    if (image->value != 0)
      done.push_back(fmt::format("program version {} has its image now, of txid {}",
                                 program_.version(), image->value));
  }
  co_return fmt::format("{}", fmt::join(done, "; "));
}

Task<Result<std::string>> ProgramUpgrade::finalize(bool force) {
  const Turns::Turn turn = co_await turns_.take();
  co_await hear_of_the_others();
  if (std::optional<KnownReplicas> known = replicas_()) {
    if (force) known->away.clear();
    CO_TRY(check_none_is_newer(info_of(program_), newest_level(), known->there, known->away));
  }
  CO_ASSIGN_OR_RETURN(const std::string of_program, co_await finalize_program(force));
  const Result<std::string> of_level = co_await raise_level(force);
  if (!of_level)
    co_return fail(of_program.empty() ? of_level.error() : of_level.error().within(of_program));
  co_return of_program + (of_program.empty() || of_level->empty() ? "" : "\n") + *of_level;
}

// Commits a FeatureVersion record for level_, unless the log has that version already. The rules of
// the version apply from that record on (R151). A journal without nodes does not raise the version
// in its configuration. In such a journal, only this record keeps an older release from reading on.
Task<Result<void>> ProgramUpgrade::log_level() {
  if (std::max(program_.facts().level(), kBaseLevel) >= level_) co_return ok();
  CO_TRY(co_await log_.apply_record(FrameKind::kFeatureVersion, encode(FeatureVersion{level_})));
  co_return ok();
}

// Raises the log to this release's feature version, if all replicas can read that version (protocol
// R46).
Task<Result<std::string>> ProgramUpgrade::raise_level(bool force) {
  const std::uint32_t level = newest_level();
  if (program_.facts().level() >= level) co_return std::string();
  const std::string stays = fmt::format("the log stays at feature version {}", level_);
  std::optional<KnownReplicas> known = replicas_();
  if (!known) co_return fail(ErrorCode::kBusy, stays + ": the replicas are not known yet");
  std::vector<std::string> older;
  if (!force) std::ranges::copy(known->away, std::back_inserter(known->there));
  for (const wire::ReplicaInfo& replica : known->there)
    if (replica.level < level) older.push_back(replica.name + " has an older release");
  if (!older.empty())
    co_return fail(ErrorCode::kRefused, fmt::format("{}: {}", stays, fmt::join(older, "; ")));
  const Result<void> raised = co_await log_.writer().raise_level(level);
  if (!raised) co_return fail(raised.error().within(stays));
  level_ = level;
  if (const Result<void> logged = co_await log_level(); !logged)
    co_return fail(logged.error().within(stays));
  co_return fmt::format(
      "the log has feature version {} now; a release that reads only lower feature versions cannot "
      "read it any more",
      level);
}

Task<Result<std::string>> ProgramUpgrade::finalize_program(bool force) {
  CO_TRY(check_all_can_follow(force));
  CO_TRY(co_await clear_residue(force));
  const std::uint32_t before = program_.version();
  if (before == program_.versions().newest) co_return co_await finish_version_in_force();
  // Make an image before and after the version record (R85). A restore can go back to the first
  // image. A program that no longer runs the old version starts from the second.
  const Result<TxId> last = co_await log_.checkpoint_now();
  if (!last)
    co_return fail(last.error().within(fmt::format("making a last image of version {}", before)));
  CO_ASSIGN_OR_RETURN(const TxId record, co_await raise_version(force));
  CHECK(program_.version() == program_.versions().newest, program_.version());
  if (!program_.own_is_in_force()) put_schema_in_force();
  const std::string done = fmt::format(
      "the log has program version {} from txid {} on; the last image of version {} is {}",
      program_.version(), record.value, before, last->value);
  seams_.log(LogLevel::kInfo, done);
  const Result<TxId> first = co_await log_.checkpoint_now();
  if (!first) co_return fail(first.error().within(done + "; but the new version has no image yet"));
  co_return done;
}

}  // namespace varve
