#include "journal/backup/move/journal_closing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/result.h"
#include "journal/backup/move/journal_removal.h"
#include "journal/backup/move/old_home.h"
#include "journal/directory_member.h"
#include "journal/kinds/journal_kind.h"
#include "journal/lease_times.h"
#include "journal/local/directory_follower.h"
#include "journal/log_membership.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/shared/shared_view.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

using EndingState = JournalEnding::State;

// Running replicas elect a new leader when the old one is fenced, and that leader may win the race.
constexpr int kClosingAttempts = 10;
constexpr std::chrono::milliseconds kClosingLook{100};

// Takes all frames, and keeps none. Each run names the same disk, because a shared directory admits
// only the move that its record names.
class NoTarget final : public JournalTarget {
 public:
  const std::vector<Member>& members() const override { return members_; }
  Epoch highest_epoch() const override { return {}; }
  bool has_arrived(const MoveEnd& /*end*/) const override { return false; }
  kj::Promise<Result<LogPosition>> begin(Epoch /*epoch*/, Uuid /*writer*/,
                                         LogPosition source_end) override {
    return Result<LogPosition>(source_end);
  }
  kj::Promise<Result<void>> append(std::vector<FramePtr> /*frames*/) override { return ok(); }
  kj::Promise<Result<void>> finish(std::vector<FramePtr> /*frames*/) override { return ok(); }
  kj::Promise<Result<void>> close() override { return ok(); }
  LocalLog* log() override { return nullptr; }

 private:
  const std::vector<Member> members_{{Uuid{1, 0}, std::string(kClosedAddress), MemberRole::kVoter}};
};

std::unexpected<Error> is_only_a_copy(const std::string& place) {
  return fail(ErrorCode::kRefused,
              place +
                  " is a backup, an unfinished move or restore, or one copy of a journal that "
                  "lives elsewhere: name the journal's own address");
}

// For a directory whose newest configuration does not name it.
std::string where_it_went(const std::string& configuration) {
  return is_closed(configuration) ? "" : "and lives " + home_text(configuration);
}

std::string where_it_went(const Configuration& configuration) {
  const std::optional<std::string> home = gone_to(configuration);
  return !home || is_closed(configuration) ? "" : "to " + departure_text(*home);
}

Task<Result<JournalEnding>> ending_of_directory(Seams seams, std::string path) {
  FollowFrom now;
  now.txid.reset();
  DirectoryFollower files(seams, path, now);
  const Result<JournalStatus> status = co_await files.begin();
  if (!status && status.error().code() == ErrorCode::kNotFound)
    co_return fail(status.error().within("found no file:// journal; a shared one needs shared://"));
  if (!status) co_return fail(status.error());
  CO_ASSIGN_OR_RETURN(const std::string newest, co_await files.newest_configuration(*status));
  CO_ASSIGN_OR_RETURN(const Configuration home, decode_configuration(as_bytes(newest)));
  const bool is_named = names_disk(newest, files.slots().disk_id);
  if (is_named ? home.members.size() > 1 : !files.slots().removed) co_return is_only_a_copy(path);
  JournalEnding ending;
  ending.state = is_named ? EndingState::kOpen : EndingState::kClosed;
  if (!is_named) ending.moved = where_it_went(newest);
  ending.namespace_id = files.slots().namespace_id;
  ending.last = status->last;
  co_return ending;
}

Task<Result<JournalEnding>> ending_of_shared(Seams seams, std::string path) {
  CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, path));
  CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(*shared));
  CO_ASSIGN_OR_RETURN(const LogPosition committed, co_await known_committed(*shared));
  JournalEnding ending;
  if (!names_disk(view.configuration.bytes, shared->disk_id())) {
    const bool is_committed = committed.txid >= view.configuration.txid;
    ending.state = is_committed ? EndingState::kClosed : EndingState::kClosing;
    ending.moved = where_it_went(view.configuration.bytes);
  }
  ending.namespace_id = shared->namespace_id();
  ending.last = view.end.txid;
  co_return ending;
}

Task<Result<JournalEnding>> ending_of_store(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  const Configuration newest = StoredSource(log).configuration();
  if (log->version().backup || !names_store(newest, *log)) co_return is_only_a_copy(log->address());
  JournalEnding ending;
  if (gone_to(newest)) ending.state = EndingState::kClosed;
  ending.moved = where_it_went(newest);
  ending.namespace_id = log->version().namespace_id;
  ending.last = log->end().txid;
  co_return ending;
}

std::size_t voters_that(const QuorumFindings& found, bool (*fits)(const NodeFinding&)) {
  return static_cast<std::size_t>(std::ranges::count_if(found.nodes, [fits](const NodeFinding& n) {
    return n.member && n.member->role != MemberRole::kLearner && fits(n);
  }));
}

// Too few voters have a copy for any writer, as after a removal.
bool lacks_a_majority_of_copies(const QuorumFindings& found) {
  const std::size_t removed = voters_that(found, [](const NodeFinding& n) { return n.has_none; });
  return removed + majority_of(found.configuration) > voters_of(found.configuration);
}

Task<Result<JournalEnding>> ending_of_quorum(Seams seams, JournalUrl url,
                                             std::chrono::nanoseconds timeout) {
  JournalEnding ending;
  ending.quorum = co_await survey_quorum(seams, url, timeout);
  const QuorumFindings& found = ending.quorum;
  if (found.best() == nullptr) co_return fail(found.why_no_copy());
  if (std::ranges::none_of(found.nodes, [](const NodeFinding& n) { return n.member && n.state; }))
    co_return is_only_a_copy("journal " + url.name);
  if (gone_to(found.configuration)) {
    // A restart makes a node forget the commit. But too few voters are left for any other writer
    // when an earlier run has removed their copies.
    const bool is_final =
        found.committed.txid >= found.configuration.txid || lacks_a_majority_of_copies(found);
    ending.state = is_final ? EndingState::kClosed : EndingState::kClosing;
  }
  ending.moved = where_it_went(found.configuration);
  ending.namespace_id = found.best()->state->namespace_id;
  ending.last = found.end.txid;
  co_return ending;
}

// The sum of the txids of the members that answer, and still lack the record; nullopt: none does.
std::optional<std::uint64_t> progress_of_laggards(const QuorumFindings& found) {
  std::optional<std::uint64_t> sum;
  for (const NodeFinding& node : found.nodes)
    if (node.member && node.state && node.member->disk == node.state->disk &&
        !has_closed_copy(node))
      sum = sum.value_or(0) + node.state->end().txid.value + node.state->incoming.value;
  return sum;
}

bool needs_a_writer(const JournalEnding& ending) {
  if (ending.state == EndingState::kOpen || ending.state == EndingState::kClosing) return true;
  const QuorumFindings& found = ending.quorum;
  const auto has_copy = [](const NodeFinding& node) { return node.state.has_value(); };
  return progress_of_laggards(found) &&
         voters_that(found, has_copy) >= majority_of(found.configuration);
}

// A commit needs only a majority. But a node without the record takes the journal for open, and its
// metrics fire alerts. So the writer stays for as long as the members that answer make progress.
Task<void> wait_for_all_members(const Move& move) {
  Clock& clock = move.seams.clock;
  const std::chrono::nanoseconds timeout = move.options.quorum.candidacy.node_patience;
  std::optional<std::uint64_t> before;
  for (auto until = clock.now() + timeout; clock.now() < until;) {
    const QuorumFindings found = co_await survey_quorum(move.seams, move.from, timeout);
    const std::optional<std::uint64_t> now = progress_of_laggards(found);
    if (!now && found.committed.txid >= found.configuration.txid) break;
    if (std::exchange(before, now) != now) until = clock.now() + timeout;
    co_await clock.after(kClosingLook);
  }
}

// A quorum that has moved admits only a writer that names the same new home.
Task<Result<kj::Own<OldHome>>> open_home_to_close(const Move& move, const JournalEnding& ending) {
  const KindTraits traits = kind_of(move.from).traits();
  if (traits.own_directory) return open_directory_home(move, {});
  if (traits.has_files) return open_shared_home(move);
  return open_remote_home(
      move, gone_to(ending.quorum.configuration).value_or(std::string(kClosedAddress)));
}

Task<Result<void>> write_closing_record(const Move& move, const JournalEnding& ending) {
  NoTarget target;
  CO_ASSIGN_OR_RETURN(kj::Own<OldHome> home, co_await open_home_to_close(move, ending));
  CO_ASSIGN_OR_RETURN(const LogPosition end, co_await home->fence(target));
  const MoveTerm term{Epoch{home->source().highest_epoch().value + 1}, move.seams.random.uuid()};
  CO_TRY(co_await home->leave_for(target, end, term));
  if (kind_of(move.from).traits().has_nodes) co_await wait_for_all_members(move);
  co_return co_await home->close();
}

}  // namespace

bool has_closed_copy(const NodeFinding& node) {
  if (!node.state) return false;
  const auto newest = decode_configuration(as_bytes(node.state->configuration.bytes));
  return newest && gone_to(*newest);
}

std::vector<std::string> JournalEnding::unreached() const {
  std::vector<std::string> lines;
  for (const NodeFinding& node : quorum.nodes)
    if (node.member && !node.has_none && !has_closed_copy(node))
      lines.push_back(fmt::format("{}: {}", node.address,
                                  node.problem.empty() ? "its copy is behind" : node.problem));
  return lines;
}

Task<Result<JournalEnding>> look_at_ending(Seams seams, JournalUrl url, TransferOptions options) {
  const KindTraits traits = kind_of(url).traits();
  if (traits.has_nodes)
    co_return co_await ending_of_quorum(seams, url, options.quorum.candidacy.node_patience);
  CO_ASSIGN_OR_RETURN(const bool is_removing, co_await removal_has_begun(seams, url));
  if (is_removing) {
    JournalEnding ending;
    ending.state = EndingState::kRemoving;
    co_return ending;
  }
  if (traits.own_directory) co_return co_await ending_of_directory(seams, url.path);
  if (traits.has_files) co_return co_await ending_of_shared(seams, url.path);
  co_return co_await ending_of_store(seams, url);
}

Task<Result<JournalEnding>> close_journal(Seams seams, JournalUrl url, TransferOptions options,
                                          WorkWatcher& watcher) {
  // The nodes then tell running replicas that a writer lives, so these start no election.
  options.quorum.writer.replication.sign_interval = kSignInterval;
  for (int attempt = 1;; ++attempt) {
    CO_ASSIGN_OR_RETURN(const JournalEnding ending, co_await look_at_ending(seams, url, options));
    if (!needs_a_writer(ending)) co_return ending;
    url.namespace_id = ending.namespace_id;
    const Move move{seams, url, url, options, watcher};
    if (!ending.quorum.nodes.empty() && lacks_a_majority_of_copies(ending.quorum))
      co_return fail(
          ErrorCode::kNotFound,
          fmt::format("most members have no copy of the journal, so no writer can close "
                      "the rest ({}); if a removal has missed such a node, stop the node "
                      "and delete the folder \"{}\" in its directory",
                      fmt::join(ending.unreached(), "; "), url.name));
    const Result<void> written = co_await write_closing_record(move, ending);
    if (written) break;
    const ErrorCode code = written.error().code();
    if (code == ErrorCode::kLocked)
      co_return fail(written.error().within("stop the program that uses the journal first"));
    const bool has_other_candidate = code == ErrorCode::kFenced || code == ErrorCode::kBusy ||
                                     code == ErrorCode::kOutcomeUnknown;
    if (!has_other_candidate)
      co_return fail(written.error().within("the journal may still be open"));
    if (attempt == kClosingAttempts)
      co_return fail(written.error().within(
          "the journal may still be open; if your program calls lead(), stop that program first"));
    co_await seams.clock.after(kClosingLook);
  }
  co_return co_await look_at_ending(seams, url, options);
}

Task<std::optional<Error>> find_ending(Seams seams, JournalUrl url, const ReplicaFindings& found) {
  if (gone_to(found.configuration)) co_return objection_to_home(found.journal, found.configuration);
  // Only a journal without nodes has this reason. A store that does not answer is not asked again.
  if (!found.no_leader || found.no_leader->code() == ErrorCode::kIo) co_return std::nullopt;
  const TransferOptions options;
  const Result<JournalEnding> ending = co_await look_at_ending(seams, url, options);
  if (!ending || ending->state == EndingState::kOpen) co_return std::nullopt;
  if (ending->moved.empty()) co_return closed_journal(found.journal);
  co_return Error(ErrorCode::kRefused,
                  fmt::format("journal {} has moved {}", found.journal, ending->moved));
}

}  // namespace varve
