#include "journal/health/member_watch.h"

#include "journal/directory_member.h"
#include "journal/member_addresses.h"

namespace varve {

namespace {

constexpr std::chrono::seconds kPatience{2};
constexpr std::chrono::milliseconds kBeforeSecondTry{500};  // one lost connection is not reported
constexpr std::chrono::milliseconds kFreshAnswerWait{200};  // less than a StatusMirror waits
constexpr std::chrono::seconds kPause{2};
constexpr std::chrono::seconds kPauseWhenRefused{60};  // the other node logs each refusal

// For the address of each other member: the journals of which it is a member.
std::map<std::string, std::set<std::string>> others_in(const NodeStatus& status) {
  std::map<std::string, std::set<std::string>> others;
  for (const JournalCopyStatus& journal : status.journals) {
    if (journal.removed) continue;  // the copy knows only the former members
    if (gone_to(journal.configuration)) continue;  // the other members may be retired
    for (const Member& member : journal.configuration.members)
      if (member.disk != journal.disk && !is_directory(member))
        others[member.address].insert(journal.name);
  }
  return others;
}

}  // namespace

std::vector<OtherNode> MemberWatch::look(const NodeStatus& status) {
  const auto others = others_in(status);
  std::erase_if(seen_, [&others](const auto& seen) { return !others.contains(seen.first); });
  std::vector<OtherNode> known;
  for (const auto& [address, journals] : others) {
    Seen& seen = seen_[address];
    if (!seen.asking && (!seen.ask_again_at || seams_.clock.now() >= *seen.ask_again_at)) {
      seen.asking = true;
      const auto own =
          std::ranges::find(status.journals, *journals.begin(), &JournalCopyStatus::name);
      tasks_.add(ask(address, own->name, own->namespace_id));
    }
    if (!seen.answers) continue;
    OtherNode other;
    other.address = address;
    other.answers = *seen.answers;
    other.since_wall_us = seen.since_wall_us;
    other.problem = seen.problem;
    other.verdict = seen.verdict;
    other.led_journal = seen.led_journal;
    if (seen.journals)
      for (const std::string& journal : journals)
        if (!seen.journals->contains(journal)) other.missing.push_back(journal);
    known.push_back(std::move(other));
  }
  return known;
}

Task<NodeStatus> MemberWatch::complete(NodeStatus status) {
  const std::chrono::nanoseconds until = seams_.clock.now() + kFreshAnswerWait;
  const auto is_old = [this](const auto& seen) {
    return !seen.second.answers || seams_.clock.now() > seen.second.fresh_until;
  };
  look(status);
  while (std::ranges::any_of(seen_, is_old) && seams_.clock.now() < until)
    co_await answered_.wait().exclusiveJoin(seams_.clock.after(until - seams_.clock.now()));
  status.others = look(status);
  for (const auto& seen : seen_)
    if (is_old(seen) && seen.second.answers != false) status.unchecked.push_back(seen.first);
  co_return kj::mv(status);
}

Task<void> MemberWatch::ask(std::string address, std::string journal, Uuid namespace_id) {
  bool answers = false;
  bool refused = false;
  std::string problem;
  std::string verdict;
  bool hears_writer = false;
  std::optional<std::set<std::string>> journals;
  kj::Own<NodeConnection> connection = kj::mv(seen_[address].connection);
  const std::chrono::nanoseconds began = seams_.clock.now();
  const bool was_connected = connection.get() != nullptr;
  const bool is_awaited = began > seen_[address].fresh_until;
  for (int attempt = 0; attempt < 2 && !answers; ++attempt) {
    if (attempt > 0 && !is_awaited) co_await seams_.clock.after(kBeforeSecondTry);
    if (connection.get() == nullptr) {
      wire::Open open;
      open.journal = journal;
      auto opened = co_await open_or_be_refused(seams_, address, std::move(open), kPatience);
      answers = opened.has_value();
      problem = answers ? "" : opened.error().text();
      if (!answers) continue;
      const auto* copy = std::get_if<wire::CopyState>(&opened->opened);
      if (copy != nullptr && copy->namespace_id != namespace_id) {
        answers = false;
        problem = address + " leads to another journal of the name " + journal;
        break;
      }
      refused = std::holds_alternative<wire::Refusal>(opened->opened);
      if (const auto* facts = std::get_if<wire::NodeFacts>(&opened->opened))
        journals.emplace(facts->journals.begin(), facts->journals.end());
      if (refused || journals) break;
      connection = kj::heap<NodeConnection>(seams_, kj::mv(*opened), kPatience);
    }
    wire::Request request = wire::ReplicasRequest{.of_client = true, .of_node = true};
    const Result<wire::Answer> answer = co_await connection->ask_for_answer(std::move(request));
    answers = answer.has_value();
    problem = answers ? "" : answer.error().text();
    const auto* call = answers ? std::get_if<wire::RollCall>(&*answer) : nullptr;
    if (call != nullptr) verdict = call->verdict.value_or("");
    hears_writer = call != nullptr && !call->copy.writer_alive.empty();
    if (call == nullptr ||
        is_another_node(call->copy.configuration.bytes, address, call->copy.disk))
      connection = nullptr;
  }
  const auto found = seen_.find(address);
  if (found == seen_.end()) co_return;  // no longer a member
  Seen& seen = found->second;
  if (seen.answers != answers) seen.since_wall_us = seams_.clock.wall_us();
  seen.answers = answers;
  seen.problem = std::move(problem);
  seen.verdict = std::move(verdict);
  seen.led_journal = hears_writer ? journal : std::string();
  seen.connection = kj::mv(connection);
  seen.journals = std::move(journals);
  seen.ask_again_at = seams_.clock.now() + (refused ? kPauseWhenRefused : kPause);
  // No reader waits long enough for a member that is far away, so its result counts for longer.
  const bool is_far = answers && was_connected && seams_.clock.now() - began > kFreshAnswerWait;
  seen.fresh_until = *seen.ask_again_at + (is_far ? kPauseWhenRefused : kPause);
  seen.asking = false;
  answered_.raise();
}

}  // namespace varve
