#include "journal/node/hosted_journals.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/journal_files.h"
#include "journal/journal_url.h"
#include "journal/node/copy/control_rule.h"

namespace varve {
namespace {

constexpr const char* kDiskProbeFile = ".probe";  // cannot collide with a journal's name

constexpr std::chrono::milliseconds kLeavingLook{10};

// True when the copy is as this very request makes it, and nobody has used it yet.
bool is_fresh(const wire::CopyState& copy, const wire::FormatRequest& request) {
  return copy.namespace_id == request.namespace_id && copy.lineage == request.lineage &&
         copy.disk == request.disk && copy.start.position == request.start.position &&
         copy.end() == request.start.position && copy.promised.value == 0;
}

SlotState slots_of(wire::FormatRequest request) {
  SlotState slots;
  slots.namespace_id = request.namespace_id;
  slots.lineage = request.lineage;
  slots.disk_id = request.disk;
  slots.mark = request.start.position;
  slots.start = std::move(request.start);
  return slots;
}

}  // namespace

void DiskProbe::measure() {
  if (!is_stopped_ && !std::exchange(is_running_, true)) tasks_.add(run());
}

void DiskProbe::write(std::chrono::nanoseconds pause) {
  // After a failure, probe at least every kPause, so that even a caller with a long pause soon sees
  // that the disk works again.
  if (!problem_.empty()) pause = std::min<std::chrono::nanoseconds>(pause, kPause);
  if (clock_.now() - written_at_ < pause) return;
  written_at_ = clock_.now();
  write_is_due_ = true;
  measure();
}

kj::Promise<void> DiskProbe::when_done(std::chrono::nanoseconds timeout) {
  if (!is_running_) return kj::READY_NOW;
  return done_.wait().exclusiveJoin(clock_.after(timeout));
}

void DiskProbe::stop() {
  is_stopped_ = true;
  tasks_.clear();
  is_running_ = false;
  done_.raise();
}

Task<void> DiskProbe::run() {
  do {
    const Result<std::uint64_t> free = co_await root_.free_bytes();
    free_bytes_ = free.value_or(0);
    if (!std::exchange(write_is_due_, false)) break;
    const Result<void> written = co_await write_file();
    problem_ = written ? "" : written.error().text();
  } while (write_is_due_);
  is_running_ = false;
  done_.raise();
}

Task<Result<void>> DiskProbe::write_file() {
  const OpenMode mode{.write = true};
  Result<kj::Own<File>> file = co_await root_.create(kDiskProbeFile, mode);
  if (!file && file.error().code() == ErrorCode::kExists) {
    Result<kj::Own<File>> left = co_await root_.open(kDiskProbeFile, mode);
    file = kj::mv(left);
  }
  if (!file) co_return fail(file.error());
  const std::string sector(kSectorBytes, '\n');
  std::vector<Bytes> pieces(1, as_bytes(sector));
  const Result<void> written = co_await (*file)->write_durably(0, std::move(pieces));
  *file = nullptr;
  const Result<void> removed = co_await root_.remove(kDiskProbeFile);
  co_return written ? removed : written;
}

HostedJournals::HostedJournals(Seams seams, const NodeOptions& options, Uuid boot,
                               kj::Own<Directory> root, kj::Own<DirectoryLock> lock)
    : seams_(seams), options_(options), boot_(boot), root_(kj::mv(root)), lock_(kj::mv(lock)) {}

HostedJournals::~HostedJournals() noexcept(false) {}

CopyOptions HostedJournals::copy_options(const std::string& name) const {
  CopyOptions options;
  options.name = name;
  options.directory = path_of(name);
  options.node_name = options_.name;
  options.boot = boot_;
  options.log = options_.log;
  options.log.on_damage = DamagePolicy::kServe;
  options.log.begins_small = true;
  options.inline_bytes_max = options_.inline_bytes_max;
  return options;
}

Task<Result<void>> HostedJournals::open_all() {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await root_->list());
  for (const std::string& name : names)
    if (is_journal_name(name)) co_await open(name);
  disk_.measure();  // the first verdict needs the free space
  co_await disk_.when_done(kHangTime);
  co_return ok();
}

Task<void> HostedJournals::open(std::string name) {
  auto directory = co_await seams_.disk.open_directory(path_of(name));
  if (!directory) {
    if (directory.error().code() == ErrorCode::kNotFound)
      unopened_.erase(name);  // there is nothing, or a file that is not ours
    else
      note_unopened(name, directory.error());
    co_return;
  }
  auto formatted = co_await LocalLog::is_formatted(**directory);
  if (formatted && !*formatted) {
    unopened_.erase(name);  // an interrupted format; the next format finishes it
    co_return;
  }
  auto copy = co_await JournalCopy::open(seams_, copy_options(name));
  if (!copy) {
    Result<void> removed = fail(copy.error());
    const bool is_half_removed = co_await has_removal_mark(seams_.disk, path_of(name));
    if (is_half_removed) removed = co_await remove_files(name);
    if (removed) unopened_.erase(name);
    if (!removed) note_unopened(name, removed.error());
    co_return;
  }
  unopened_.erase(name);
  journals_.try_emplace(name, seams_, kj::mv(*copy), options_.repair, options_.images);
  if (journals_.size() > 1)
    for (auto& [other, journal] : journals_) journal.copy().share_loop();
}

// Each reason is logged once.
void HostedJournals::note_unopened(const std::string& name, const Error& why) {
  std::string& reason = unopened_[name];
  if (reason == why.text()) return;
  reason = why.text();
  seams_.log(LogLevel::kError, fmt::format("journal {} is not served: {}", name, reason));
}

void HostedJournals::keep_trying() {
  tasks_.add(open_again());
}

// An operator makes room on a disk, or puts files back.
Task<void> HostedJournals::open_again() {
  while (true) {
    co_await seams_.clock.after(options_.open_again);
    std::vector<std::string> names;
    for (const auto& [name, reason] : unopened_) names.push_back(name);
    for (const std::string& name : names) {
      const Turns::Turn turn = co_await format_turns_.take();
      co_await open(name);
    }
  }
}

HostedJournal* HostedJournals::find(const std::string& name) {
  const auto found = journals_.find(name);
  return found == journals_.end() ? nullptr : &found->second;
}

Result<HostedJournal*> HostedJournals::find(const wire::Open& open) {
  if (!open.journal.empty() && !is_journal_name(open.journal))
    return fail(ErrorCode::kInvalidArgument,
                "the name asked for is not a journal's name: 1 to 64 of letters, digits, '-', '_', "
                "'.'");
  if (const auto unopened = unopened_.find(open.journal); unopened != unopened_.end())
    return fail(ErrorCode::kIo,
                fmt::format("journal {} is not served: {}", open.journal, unopened->second));
  HostedJournal* journal = find(open.journal);
  if (journal == nullptr)
    return fail(ErrorCode::kNotFound, fmt::format("no journal {} on {}; if it is a member's new "
                                                  "disk, remove that member and add it again",
                                                  open.journal, options_.name));
  // A reader, or a client with a question, may not know the namespace yet.
  if (open.namespace_id.is_nil() && !std::holds_alternative<wire::OpenAppend>(open.kind))
    return journal;
  const JournalCopy& copy = journal->copy();
  if (open.namespace_id != copy.namespace_id())
    return fail(ErrorCode::kForeign,
                fmt::format("journal {} on {} is of namespace {}, asked for was {}", open.journal,
                            options_.name, to_hex(copy.namespace_id()), to_hex(open.namespace_id)));
  if (open.lineage != copy.lineage())
    return fail(ErrorCode::kForeign,
                fmt::format("journal {} on {} is of lineage {}, asked for was {}", open.journal,
                            options_.name, copy.lineage(), open.lineage));
  return journal;
}

std::vector<std::string> HostedJournals::names() const {
  std::vector<std::string> names;
  for (const auto& [name, journal] : journals_) names.push_back(name);
  return names;
}

Task<Result<void>> HostedJournals::format(std::string name, wire::FormatRequest request) {
  const Turns::Turn turn = co_await format_turns_.take();
  if (!is_journal_name(name))
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not a journal's name", name));
  if (request.namespace_id.is_nil() || request.disk.is_nil())
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("formatting {}: the namespace or the disk has no identity", name));
  if (const auto defect = start_defect(request.start))
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("formatting {}: {}", name, *defect));
  // A format that failed after its last step has made a whole journal.
  if (find(name) == nullptr && !unopened_.contains(name)) co_await open(name);
  if (const HostedJournal* there = find(name)) {
    const wire::CopyState state = there->copy().state();
    if (is_fresh(state, request)) co_return ok();
    co_return fail(ErrorCode::kExists,
                   fmt::format("{} holds a journal {} of namespace {} already", options_.name, name,
                               to_hex(state.namespace_id)));
  }
  if (const auto unopened = unopened_.find(name); unopened != unopened_.end())
    co_return fail(ErrorCode::kExists,
                   fmt::format("{} holds a journal {} that cannot be opened: {}", options_.name,
                               name, unopened->second));
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                      co_await seams_.disk.create_directory(path_of(name)));
  CO_TRY(co_await LocalLog::format(*directory, slots_of(std::move(request))));
  directory = nullptr;
  co_await open(name);
  const HostedJournal* made = find(name);
  if (made == nullptr)
    co_return fail(ErrorCode::kIo, fmt::format("formatting {}: done, and then the journal was not "
                                               "opened",
                                               name));
  seams_.log(LogLevel::kInfo, fmt::format("journal {}: formatted, namespace {}", name,
                                          to_hex(made->copy().namespace_id())));
  co_return ok();
}

void HostedJournals::drop_connection(const std::string& name) {
  if (--connections_.at(name) == 0) connections_.erase(name);
}

// The removal goes on when the operator's connection ends.
Task<Result<void>> HostedJournals::remove(Uuid disk, std::function<void()> end_connections) {
  kj::Promise<Result<void>> removing = remove_in_turn(disk, std::move(end_connections));
  co_return co_await tasks_.see_through(kj::mv(removing));
}

Task<Result<void>> HostedJournals::remove_in_turn(Uuid disk,
                                                  std::function<void()> end_connections) {
  const Turns::Turn turn = co_await format_turns_.take();
  const auto found = std::ranges::find_if(
      journals_, [disk](const auto& one) { return one.second.copy().state().disk == disk; });
  if (found == journals_.end())
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("{} has no copy with the disk id {}", options_.name, to_hex(disk)));
  const std::string name = found->first;
  if (!gone_to(found->second.status().configuration))
    co_return fail(ErrorCode::kRefused,
                   fmt::format("the copy of journal {} on {} is not closed", name, options_.name));
  HostedJournal& journal = leaving_.insert(journals_.extract(found)).position->second;
  for (end_connections(); connections_.contains(name); end_connections())
    co_await seams_.clock.after(kLeavingLook);
  // A log that cannot be closed can still be removed.
  [[maybe_unused]] const Result<void> closed = co_await journal.close();
  leaving_.erase(name);
  const Result<void> removed = co_await remove_files(name);
  if (!removed) note_unopened(name, removed.error());  // open_again() goes on from there
  co_return removed;
}

Task<Result<void>> HostedJournals::remove_files(std::string name) {
  CO_TRY(co_await remove_journal_files(seams_.disk, path_of(name), FilesOf::kNodesCopy));
  seams_.log(LogLevel::kInfo, fmt::format("journal {}: its copy is removed", name));
  co_return ok();
}

Task<Result<void>> HostedJournals::close() {
  tasks_.clear();
  disk_.stop();
  Result<void> done = ok();
  for (auto& [name, journal] : journals_) {
    auto closed = co_await journal.close();
    if (!closed && done) done = closed;
  }
  lock_ = nullptr;
  co_return done;
}

}  // namespace varve
