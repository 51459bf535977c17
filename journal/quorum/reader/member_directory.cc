#include "journal/quorum/reader/member_directory.h"

#include <fmt/format.h>

#include <functional>

#include "base/deadline.h"
#include "base/digest.h"
#include "base/flag.h"
#include "base/patience.h"
#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/lost_journal.h"
#include "journal/quorum/reader/journal_choice.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/wire/address_file.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskAllAgain = std::chrono::milliseconds(50);
constexpr std::chrono::nanoseconds kKeepConnections = std::chrono::milliseconds(100);

}  // namespace

Task<Result<void>> MemberDirectory::open(std::vector<std::string> addresses, Uuid expected) {
  co_await recall(addresses);
  const Flag opening(opening_);
  CO_TRY(co_await survey(std::move(addresses), expected));
  tasks_.add(seams_.clock.after(kKeepConnections).then([this] { connections_.clear(); }));
  co_return ok();
}

kj::Own<NodeConnection> MemberDirectory::take_connection(const std::string& address) {
  auto kept = connections_.extract(address);
  return kept ? kj::mv(kept.mapped()) : kj::Own<NodeConnection>();
}

// --- The members file ---

Task<void> MemberDirectory::recall(std::vector<std::string>& addresses) {
  if (options_.members_directory.empty()) co_return;
  co_await recall_addresses(seams_, options_.members_directory);
  tasks_.add(keep_noting_addresses(seams_, options_.members_directory));
  auto known = co_await read_known_members(seams_.disk, options_.members_directory);
  if (!known) {
    if (known.error().code() != ErrorCode::kNotFound)
      seams_.log(LogLevel::kWarning, known.error().text());
    co_return;
  }
  if (is_known() &&
      (known->namespace_id != journal_.namespace_id || known->lineage != journal_.lineage)) {
    seams_.log(
        LogLevel::kWarning,
        fmt::format(
            "the members in {} are those of another journal, namespace {}; they are passed over",
            options_.members_directory, to_hex(known->namespace_id)));
    co_return;
  }
  remembered_ = std::move(*known);
  journal_.namespace_id = remembered_.namespace_id;
  journal_.lineage = remembered_.lineage;
  for (const std::string& address : remembered_.addresses)
    if (std::ranges::find(addresses, address) == addresses.end()) addresses.push_back(address);
}

void MemberDirectory::remember(Epoch epoch, const Configuration& configuration) {
  newest_.offer(epoch, configuration);
  if (options_.members_directory.empty()) return;
  KnownMembers members{journal_.namespace_id, journal_.lineage, configuration.txid,
                       nodes_of(configuration)};
  if (members != remembered_) tasks_.add(write_down(std::move(members)));
}

Task<void> MemberDirectory::write_down(KnownMembers members) {
  const Turns::Turn turn = co_await writing_down_.take();
  auto written = co_await write_known_members(seams_.disk, options_.members_directory, members);
  if (written)
    remembered_ = std::move(members);
  else
    seams_.log(LogLevel::kWarning, written.error().within("noting who the members are").text());
}

Task<void> MemberDirectory::flush() {
  if (!writing_down_.taken()) co_return;
  kj::Promise<Result<void>> written = writing_down_.take().then([](Turns::Turn&&) { return ok(); });
  const Result<void> in_time =
      co_await within(seams_.clock, options_.read_patience, kj::mv(written),
                      fmt::format("noting who the members are in {}", options_.members_directory));
  if (!in_time) seams_.log(LogLevel::kWarning, in_time.error().text());
}

// --- Asking the nodes ---

Task<Result<void>> MemberDirectory::survey(std::vector<std::string> addresses, Uuid expected) {
  Patience patience(seams_.clock, options_.open_patience);
  const std::vector<std::string> hosts = addresses;
  Result<void> chosen = ok();
  bool late = false;
  while (true) {
    for (const auto& [address, problem] : problems_) addresses.push_back(address);
    std::ranges::sort(addresses);
    addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
    kj::Vector<kj::Promise<void>> looking;
    for (const std::string& address : addresses) {
      problems_.emplace(address, "no answer yet");
      looking.add(look_at(address));
    }
    // Nodes that hang are not waited for once a majority has answered.
    kj::Promise<void> all = kj::joinPromises(looking.releaseAsArray());
    while (true) {
      kj::Promise<bool> soon = seams_.clock.after(kAskAllAgain).then([] { return false; });
      auto forked = all.fork();
      const bool done =
          co_await forked.addBranch().then([] { return true; }).exclusiveJoin(kj::mv(soon));
      all = forked.addBranch();
      late = patience.is_over();
      if (!is_known()) chosen = choose_among(hosts, expected);
      if (done || majority_seen() || late) break;
    }
    if (auto several = several_lineages()) co_return fail(*std::move(several));
    if (majority_seen()) break;
    const auto has_copy = [this](const std::string& host) { return shown_[host].has_value(); };
    if (!chosen && std::ranges::all_of(hosts, has_copy)) co_return chosen;
    // A silent host may still come up and decide, so a later attempt may succeed.
    if (!chosen && late) co_return fail(chosen.error().with_code(ErrorCode::kIo));
    if (auto unfinished = unfinished_move()) co_return fail(*std::move(unfinished));
    if (late || all_foreign()) co_return fail(nobody_answers());
    co_await seams_.clock.after(kAskAllAgain);
  }
  const wire::CopyState& first = seen_.begin()->second.state;
  journal_.namespace_id = first.namespace_id;
  journal_.lineage = first.lineage;
  shown_.clear();
  co_return ok();
}

// Sorts the copies that have been shown into those of the journal that `hosts` mean, and strangers.
// Each call begins anew, because a later answer may change the choice.
Result<void> MemberDirectory::choose_among(const std::vector<std::string>& hosts, Uuid expected) {
  std::vector<JournalVote> votes;
  for (const std::string& host : hosts) {
    const auto shown = shown_.find(host);
    if (shown != shown_.end() && shown->second)
      votes.push_back({host, false, shown->second->namespace_id, shown->second->disk,
                       nodes_named_by(*shown->second)});
    else
      votes.push_back({host, shown == shown_.end()});
  }
  seen_.clear();
  newest_ = NewestMembers();
  known_committed_ = TxId();
  Uuid meant = expected;
  if (meant.is_nil()) {
    const Result<JournalChoice> choice = choose_journal(votes);
    if (!choice) return fail(choice.error().within("journal " + journal_.name));
    meant = choice->namespace_id;
  }
  for (const auto& [address, state] : shown_) {
    if (!state) continue;
    if (state->namespace_id == meant) {
      foreign_.erase(address);
      note(address, *state);
      continue;
    }
    problems_[address] = fmt::format("its journal is of namespace {}, not {}",
                                     to_hex(state->namespace_id), to_hex(meant));
    connections_.erase(address);
    note_foreign(address, Error(ErrorCode::kForeign, problems_[address]));
  }
  return ok();
}

// An address may lead to another journal of that name by now. So each node is asked for this one,
// as soon as it is known.
Task<void> MemberDirectory::look_at(std::string address) {
  wire::Open open = wire::Open::of(journal_);
  auto connection =
      co_await NodeConnection::open(seams_, address, std::move(open), options_.read_patience);
  without_copy_.erase(address);
  if (!is_known()) shown_.try_emplace(address);
  if (!connection) {
    problems_[address] = connection.error().text();
    if (connection.error().code() == ErrorCode::kForeign) note_foreign(address, connection.error());
    co_return;
  }
  const auto* state = std::get_if<wire::CopyState>(&(*connection)->opened());
  if (state == nullptr || is_known()) foreign_.erase(address);
  if (state == nullptr) {
    problems_[address] = fmt::format("no journal {} there; format it first", journal_.name);
    without_copy_.insert(address);
    co_return;
  }
  problems_[address].clear();
  if (is_known())
    note(address, *state);
  else
    shown_[address] = *state;
  if (opening_) connections_[address] = kj::mv(*connection);
}

Task<void> MemberDirectory::look_again() {
  if (problems_.empty()) co_return;
  auto next = problems_.upper_bound(looked_at_);
  if (next == problems_.end()) next = problems_.begin();
  looked_at_ = next->first;
  co_await look_at(looked_at_);
}

void MemberDirectory::note(const std::string& address, const wire::CopyState& state) {
  auto members = decode_configuration(as_bytes(state.configuration.bytes));
  Copy& copy = seen_[address];
  copy.state = state;
  copy.members = members ? std::optional(std::move(*members)) : std::nullopt;
  known_committed_ = std::max(known_committed_, state.committed.txid);
  newest_.offer(state);
  for (const std::string& node : nodes_named_by(state)) problems_.emplace(node, "no answer yet");
}

// Logged once for each address.
void MemberDirectory::note_foreign(const std::string& address, const Error& refusal) {
  seen_.erase(address);
  if (!foreign_.insert(address).second) return;
  seams_.log(
      LogLevel::kWarning,
      fmt::format("journal {}: {} leads to another journal of that name and is passed over: {}",
                  journal_.name, address, refusal.text()));
}

// --- What the answers say ---

bool MemberDirectory::serves(const std::string& address) const {
  const auto problem = problems_.find(address);
  return problem != problems_.end() && problem->second.empty();
}

std::optional<Error> MemberDirectory::several_lineages() const {
  for (const auto& [address, copy] : seen_) {
    const auto& [first, other] = *seen_.begin();
    if (copy.state.lineage == other.state.lineage) continue;
    return Error(
        ErrorCode::kForeign,
        fmt::format("journal {}: {} is of lineage {} and {} of {}; check the addresses",
                    journal_.name, address, copy.state.lineage, first, other.state.lineage));
  }
  return std::nullopt;
}

// A majority of any configuration that some member has. Which one counts is for a candidate to find
// out.
bool MemberDirectory::majority_seen() const {
  return std::ranges::any_of(seen_, [this](const auto& seen) {
    const std::optional<Configuration>& configuration = seen.second.members;
    if (!configuration) return false;
    std::size_t answered = 0;
    for (const Member& member : configuration->members)
      if (member.role != MemberRole::kLearner && seen_.contains(member.address)) ++answered;
    // The log of an unfinished move may name earlier disks at the same addresses.
    const auto is_named = [&configuration](const auto& any) {
      return std::ranges::count(configuration->members, any.second.state.disk, &Member::disk) > 0;
    };
    if (std::ranges::none_of(seen_, is_named)) return false;
    return answered >= majority_of(*configuration) ||
           (may_go_alone(seen.second) && seen.second.state.end().txid >= options_.newest_image);
  });
}

bool MemberDirectory::may_go_alone(const Copy& copy) const {
  return options_.arbiter && copy.members && may_win(*copy.members, copy.state.disk);
}

// All that were asked have answered, and none of them is a member of anything.
std::optional<Error> MemberDirectory::unfinished_move() const {
  const bool all_answered =
      std::ranges::all_of(problems_, [](const auto& asked) { return asked.second.empty(); });
  if (!all_answered) return std::nullopt;
  std::optional<Error> objection;
  for (const auto& [address, copy] : seen_) {
    if (!copy.members) return std::nullopt;
    objection = objection_to_home(journal_.name, *copy.members);
    if (!objection) return std::nullopt;
  }
  return objection;
}

Error MemberDirectory::nobody_answers() const {
  if (!is_known() && without_copy_.size() == problems_.size())
    return {ErrorCode::kIo, "no node has a journal " + journal_.name, ErrorCause::kNoJournal};
  std::string text = fmt::format("journal {}: no majority of its members answers:", journal_.name);
  for (const auto& [address, problem] : problems_)
    text += fmt::format(" {}: {};", address, problem.empty() ? "well" : problem);
  for (const auto& [address, copy] : seen_) {
    if (!may_go_alone(copy)) continue;
    text += fmt::format(
        " {} continued alone, and the copy on {} lacks acknowledged transactions: start that node; "
        "if its disk is lost for good, see `varve recover --new-lineage`",
        partner_of(*copy.members, copy.state.disk).address, address);
  }
  const std::string& directory = options_.members_directory;
  if (!foreign_.empty() && !directory.empty())
    text += fmt::format(
        " {} belongs to the journal of namespace {}: correct the addresses; or, if the journal was "
        "formatted anew, use a new image directory",
        directory, to_hex(journal_.namespace_id));
  const bool is_lost = is_known() && !directory.empty() && without_copy_.size() == problems_.size();
  if (is_lost)
    text += fmt::format(" {} belongs to the journal of namespace {}: if the address is right, {}",
                        directory, to_hex(journal_.namespace_id),
                        journal_lost("no node has it").text());
  return Error(all_foreign() ? ErrorCode::kForeign : ErrorCode::kIo, std::move(text),
               is_lost ? ErrorCause::kJournalLost : ErrorCause::kNone);
}

bool MemberDirectory::writer_knows_better() const {
  return writer_ != nullptr && newest_.is_older_than(writer_->epoch(), writer_->configuration());
}

const std::string& MemberDirectory::configuration() const {
  return writer_knows_better() ? writer_->encoded_configuration() : newest_.encoded();
}

std::vector<std::string> MemberDirectory::addresses() const {
  std::vector<std::string> all;
  if (writer_ != nullptr)
    for (const MemberView& view : writer_->members())
      if (view.streaming && !writer_->avoids(view.member.address))
        all.push_back(view.member.address);
  const Configuration& newest =
      writer_knows_better() ? writer_->configuration() : newest_.configuration();
  for (const Member& member : newest.members)
    if (!is_directory(member) && std::ranges::find(all, member.address) == all.end())
      all.push_back(member.address);
  if (all.empty())
    for (const auto& [address, problem] : problems_) all.push_back(address);
  // A member gives no frames that it does not know to be committed.
  const auto known = [this](const std::string& address) {
    const auto seen = seen_.find(address);
    return seen == seen_.end() ? TxId{0} : seen->second.state.committed.txid;
  };
  if (writer_ == nullptr) std::ranges::stable_sort(all, std::ranges::greater(), known);
  return all;
}

TxId MemberDirectory::known_committed() const {
  return writer_ == nullptr ? known_committed_
                            : std::max(known_committed_, writer_->committed().txid);
}

TxId MemberDirectory::known_durable() const {
  TxId durable = known_committed();
  if (writer_ != nullptr) return durable;
  for (const auto& [address, copy] : seen_) durable = std::max(durable, copy.state.end().txid);
  return durable;
}

// The lowest start of the copies that reach up to what is committed: a copy that was away may begin
// lower, but does not reach the others' beginning. A copy that was removed counts only when all
// were: it gives no frames, and the others may have purged what it holds.
LogPosition MemberDirectory::start() const {
  const bool all_removed =
      std::ranges::all_of(seen_, [](const auto& seen) { return seen.second.state.removed; });
  const auto counts = [&](const wire::CopyState& state) { return all_removed || !state.removed; };
  TxId committed{0};
  for (const auto& [address, copy] : seen_)
    if (counts(copy.state)) committed = std::max(committed, copy.state.committed.txid);
  std::optional<LogPosition> lowest;
  for (const auto& [address, copy] : seen_) {
    const wire::CopyState& state = copy.state;
    if (!counts(state) || state.end().txid < committed) continue;
    if (!lowest || state.start.position.txid < lowest->txid) lowest = state.start.position;
  }
  return lowest.value_or(LogPosition{});
}

}  // namespace varve
