#include "journal/admin/member_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "base/result.h"
#include "journal/admin/quorum_format.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/node_problems.h"

namespace varve {
namespace {

constexpr TxId kOnlyItsVote{~std::uint64_t{0}};

double in_mebibytes(std::uint64_t bytes) {
  return static_cast<double>(bytes) / (1u << 20);
}

// How far a learner is with its image, by what it said last.
class ImageProgress {
 public:
  // True: the learner has come further. An image that begins anew again and again does not.
  bool note(const wire::IncomingImage& now) {
    const wire::IncomingImage before = std::exchange(last_, now);
    if (now.steps < before.steps) ++ends_;
    return now.steps != before.steps && ends_ <= kEndsMax;
  }
  // For people; empty: no image comes.
  std::string text() const {
    if (last_.bytes == 0) return "";
    return fmt::format(", and has {:.1f} MiB of its image of {:.1f} MiB",
                       in_mebibytes(last_.bytes_come), in_mebibytes(last_.bytes));
  }

 private:
  static constexpr unsigned kEndsMax = 5;

  wire::IncomingImage last_;
  unsigned ends_ = 0;  // of fetches, whole or broken
};

}  // namespace

Result<void> check_node_address(const std::string& address) {
  const auto url = parse_journal_url("quorum://" + address + "/x");
  if (url && url->hosts.front() == address) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is not HOST:PORT of a journal node", address));
}

Task<Result<void>> MemberChange::look() {
  findings_ = co_await survey_quorum(seams_, url_, options_.node_patience);
  if (findings_.ambiguity) co_return fail(*findings_.ambiguity);
  if (findings_.best() == nullptr) {
    NodeProblems problems;
    for (const NodeFinding& node : findings_.nodes) problems.add(node.address, node.problem);
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("journal {}: no node that was named holds a copy: {}", url_.name,
                               problems.text()));
  }
  std::vector<std::string> known = findings_.addresses();
  url_.hosts = std::move(known);
  url_.namespace_id = findings_.namespace_id;
  co_return ok();
}

Task<Result<void>> MemberChange::add(std::string address) {
  CO_TRY(check_node_address(address));
  CO_TRY(co_await look());
  const Member* member = findings_.member(address);
  if (member != nullptr && member->role != MemberRole::kLearner) {
    // An earlier run was interrupted, and the change has gone on by itself.
    const NodeFinding* node = findings_.node_at(address);
    if (node == nullptr || !node->state || node->state->disk != member->disk)
      co_return fail(ErrorCode::kExists,
                     fmt::format("{} is a member already, and its copy does not answer there: {}",
                                 address, members_text(findings_.configuration)));
    watcher_.step(fmt::format("{} is a member already", address));
  }
  CO_TRY(co_await make_learner(address));
  co_return co_await wait_until_it_votes(std::move(address));
}

// A learner has no vote, so one that has lost its copy can be dropped, and added as a new one.
Task<Result<void>> MemberChange::make_learner(std::string address) {
  if (const Member* member = findings_.member(address)) {
    const NodeFinding* node = findings_.node_at(address);
    if (member->role != MemberRole::kLearner || node == nullptr || !node->has_none) co_return ok();
    watcher_.step(fmt::format("{} is a learner that has lost its copy: it begins again", address));
    CO_TRY(co_await drop(address, false));
    CO_TRY(co_await look());
  }
  watcher_.step(fmt::format("adding {} to journal {}, whose members are {}", address, url_.name,
                            members_text(findings_.configuration)));
  auto disk = co_await format_learner(seams_, address, url_.name, *findings_.best()->state,
                                      options_.node_patience);
  if (!disk) co_return fail(disk.error().within("nothing was changed"));
  for (const Member& member : findings_.configuration.members)
    if (member.disk == *disk)
      co_return fail(ErrorCode::kExists,
                     fmt::format("{} is the node of the member {}", address, member.address));
  watcher_.step(fmt::format("{}: an empty copy is there", address));
  wire::AddMember add;
  add.disk = *disk;
  add.address = address;
  wire::ChangeRequest request;
  request.change = std::move(add);
  CO_TRY(co_await ask_writer(std::move(request)));
  watcher_.step(fmt::format("{} is a learner and catches up while writes continue", address));
  co_return ok();
}

Task<Result<void>> MemberChange::remove(std::string address, bool force) {
  CO_TRY(check_node_address(address));
  const std::vector<std::string> typed = url_.hosts;
  CO_TRY(co_await look());
  const bool is_gone = co_await was_removed(address, typed);
  if (is_gone)
    watcher_.step(fmt::format("{} is no member any more", address));
  else
    CO_TRY(co_await drop(address, force));
  CO_TRY(co_await look());
  watcher_.step(fmt::format("members are now {}", members_text(findings_.configuration)));
  co_return ok();
}

// An earlier run may have been interrupted. But an address with a typing error is no member either.
// So the journal's address must name it beside all members, or its node must have a copy.
Task<bool> MemberChange::was_removed(std::string address, std::vector<std::string> typed) {
  const auto until = seams_.clock.now() + options_.writer_patience;
  while (findings_.member(address) == nullptr && !is_committed() && seams_.clock.now() < until) {
    co_await seams_.clock.after(options_.poll);
    const Result<void> looked = co_await look();
    if (!looked) co_return false;
  }
  if (findings_.member(address) != nullptr || !is_committed()) co_return false;
  const auto is_typed = [&typed](const std::string& one) {
    return std::ranges::any_of(typed, [&](const auto& host) { return is_same_address(host, one); });
  };
  if (is_typed(address) &&
      std::ranges::all_of(findings_.configuration.members, is_typed, &Member::address)) {
    const NodeFinding* node = findings_.node_at(address);
    if (node == nullptr || !node->state) co_return true;
  }
  wire::Open open = wire::Open::of(findings_.identity());
  const auto connection = co_await NodeConnection::open(seams_, std::move(address), std::move(open),
                                                        options_.node_patience);
  const auto* copy = connection ? std::get_if<wire::CopyState>(&(*connection)->opened()) : nullptr;
  co_return copy != nullptr &&
      std::ranges::count(findings_.configuration.members, copy->disk, &Member::disk) == 0;
}

Task<Result<void>> MemberChange::drop(std::string address, bool force) {
  const Member* member = findings_.member(address);
  if (member == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("{} is no member; members are {}", address,
                                                     members_text(findings_.configuration)));
  wire::RemoveMember remove;
  remove.disk = member->disk;
  wire::ChangeRequest request;
  request.change = remove;
  request.force = force;
  watcher_.step(fmt::format("removing {} ({}) from journal {}{}", address, to_string(member->role),
                            url_.name, force ? ", by force" : ""));
  CO_TRY(co_await ask_writer(std::move(request)));
  watcher_.step(fmt::format(
      "{} is no member any more; its copy is of no use to the others and may be deleted", address));
  co_return ok();
}

Task<Result<void>> MemberChange::replace(std::string removed, std::string added) {
  CO_TRY(check_node_address(removed));
  CO_TRY(check_node_address(added));
  if (is_same_address(removed, added))
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("{} cannot replace itself: with a new disk under the same "
                               "address, remove it, then add it",
                               added));
  CO_TRY(co_await look());
  if (findings_.member(removed) == nullptr && findings_.member(added) == nullptr)
    co_return fail(ErrorCode::kNotFound, fmt::format("{} is no member; members are {}", removed,
                                                     members_text(findings_.configuration)));
  const TxId target = findings_.committed.txid;
  CO_TRY(co_await make_learner(added));
  if (findings_.member(removed) != nullptr) {
    CO_TRY(co_await wait_until_caught_up(added, target));
    CO_TRY(co_await drop(std::move(removed), false));
  }
  co_return co_await wait_until_it_votes(std::move(added));
}

// --- The writer ---

bool MemberChange::is_done(const wire::ChangeRequest& request) const {
  const auto names = [this](Uuid disk) {
    return std::ranges::any_of(findings_.configuration.members,
                               [&](const Member& m) { return m.disk == disk; });
  };
  if (const auto* add = std::get_if<wire::AddMember>(&request.change)) return names(add->disk);
  return !names(std::get<wire::RemoveMember>(request.change).disk);
}

// Returns when the change is committed. When the answer is lost, the configuration shows whether it
// was made.
Task<Result<void>> MemberChange::ask_writer(wire::ChangeRequest request) {
  const auto begun = seams_.clock.now();
  auto seen = begun;  // when a writer was heard of last
  while (true) {
    auto asked = co_await ask_each(request);
    if (asked && *asked) co_return ok();
    CO_TRY(co_await look());
    if (is_done(request) && is_committed()) co_return ok();
    // A record that is not committed may still be lost, and the writer would refuse another one.
    if (is_done(request) && !asked) asked = fail(ErrorCode::kBusy, "the change is not committed");
    const auto now = seams_.clock.now();
    if (!asked) seen = now;
    if (!asked &&
        (asked.error().code() != ErrorCode::kBusy || now - begun >= options_.change_patience))
      co_return fail(asked.error());
    if (now - seen >= options_.writer_patience)
      co_return fail(ErrorCode::kRefused,
                     "no writer is connected to any node: members are changed by the active "
                     "replica; start it and try again");
    co_await seams_.clock.after(options_.poll);
  }
}

// True: the writer has made the change. False: no node knows a writer. kBusy: ask the writer again.
Task<Result<bool>> MemberChange::ask_each(const wire::ChangeRequest& request) {
  const JournalIdentity journal = findings_.identity();
  const std::vector<std::string> addresses = findings_.addresses();
  for (const std::string& address : addresses) {
    wire::Open open = wire::Open::of(journal);
    auto connection =
        co_await NodeConnection::open(seams_, address, std::move(open), options_.change_patience);
    if (!connection) continue;
    wire::Request question = request;
    auto answer = co_await (*connection)->ask_for_answer(std::move(question));
    if (!answer) co_return fail(ErrorCode::kBusy, answer.error().text());  // it may have been done
    const auto* refused = std::get_if<wire::Refusal>(&*answer);
    if (refused == nullptr) co_return true;
    if (refused->code == ErrorCode::kClosed) co_return fail(ErrorCode::kBusy, refused->text);
    if (refused->code != ErrorCode::kNotFound)
      co_return fail(refused->error().within("the writer refuses"));
  }
  co_return false;
}

// --- Waiting ---

Task<Result<void>> MemberChange::wait_until_caught_up(std::string address, TxId target) {
  co_return co_await wait_for_member(std::move(address), "caught up", target);
}

Task<Result<void>> MemberChange::wait_until_it_votes(std::string address) {
  CO_TRY(co_await wait_for_member(address, "votes", kOnlyItsVote));
  watcher_.step(
      fmt::format("{} votes; members are now {}", address, members_text(findings_.configuration)));
  co_return ok();
}

std::string MemberChange::difficulty(const NodeFinding* finding) const {
  if (finding == nullptr) return "nothing is heard of it";
  return finding->problem.empty() ? options_.difficulty_of(*finding) : finding->problem;
}

// Returns when the member votes, or knows that `caught_up` is committed.
Task<Result<void>> MemberChange::wait_for_member(std::string address, std::string what,
                                                 TxId caught_up) {
  TxId reached;
  TxId incoming;  // the end stands still while a whole segment arrives
  ImageProgress image;
  std::uint64_t told_image_bytes = 0;
  std::string told;
  auto moved = seams_.clock.now();
  while (true) {
    CO_TRY(co_await look());
    const Member* member = findings_.member(address);
    if (member == nullptr)
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("{} is no member any more; members are {}", address,
                                 members_text(findings_.configuration)));
    if (member->role != MemberRole::kLearner && is_committed()) co_return ok();
    const NodeFinding* finding = findings_.node_at(address);
    if (finding != nullptr && finding->has_none)
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("{} has lost its copy: run the same command again", address));
    if (finding != nullptr && finding->state && finding->state->disk != member->disk)
      co_return fail(ErrorCode::kRefused, with_address(address, finding->problem));
    if (finding != nullptr && finding->state) {
      if (finding->state->committed.txid >= caught_up) co_return ok();
      const TxId now_at = finding->state->end().txid;
      if (now_at > reached || finding->state->incoming > incoming) moved = seams_.clock.now();
      incoming = std::max(incoming, finding->state->incoming);
      reached = std::max(reached, now_at);
      const wire::IncomingImage& coming = finding->state->image;
      if (image.note(coming)) moved = seams_.clock.now();
      if (coming.bytes > 0 && std::exchange(told_image_bytes, coming.bytes) != coming.bytes)
        watcher_.step(
            fmt::format("{} fetches an image of {:.1f} MiB", address, in_mebibytes(coming.bytes)));
      if (coming.bytes > 0)
        watcher_.image_reached(coming.bytes_come, coming.bytes);
      else
        watcher_.reached(now_at, findings_.end.txid);
    }
    const std::string why = difficulty(finding);
    if (seams_.clock.now() - moved > options_.stall_patience)
      co_return fail(
          ErrorCode::kIo,
          fmt::format("{} has not {} yet and makes no progress: it is at txid {} of "
                      "{}{}{}{}; it continues by itself as soon as it can, "
                      "and the same command waits for it again",
                      address, what == "votes" ? "got its vote" : what, reached.value,
                      findings_.end.txid.value, image.text(), why.empty() ? "" : ": ", why));
    if (seams_.clock.now() - moved > options_.hint_patience && !why.empty() && why != told) {
      watcher_.step(fmt::format("waiting for {}, which makes no progress beyond txid {} of {}: {}",
                                address, reached.value, findings_.end.txid.value, why));
      told = why;
    }
    co_await seams_.clock.after(options_.poll);
  }
}

}  // namespace varve
