#include "journal/quorum/reader/end_question.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/backoff.h"
#include "base/bytes.h"
#include "base/patience.h"
#include "base/result.h"
#include "journal/wire/newest_members.h"

namespace varve {
namespace {

// Between attempts to connect to a node.
constexpr std::chrono::nanoseconds kCallAgainMin = std::chrono::milliseconds(10);
constexpr std::chrono::nanoseconds kCallAgainMax = std::chrono::milliseconds(500);
// A connection that no question has used for this long is not used again. Its node may be no member
// any more, or a firewall may have forgotten the connection.
constexpr std::chrono::nanoseconds kUnusedMax = std::chrono::minutes(1);
// One voter of a pair is asked this often whether it has gone on alone (protocol R63).
constexpr std::chrono::nanoseconds kAskPairAgain = std::chrono::milliseconds(20);

bool names_ballot(const PromiseAnswer& answer) {
  const auto configuration = decode_configuration(as_bytes(answer.state.configuration.bytes));
  return configuration && has_ballot(*configuration);
}

}  // namespace

// As a new writer would find the end (protocol R11).
Task<Result<LogPosition>> EndQuestion::ask(std::vector<std::string> addresses) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  std::erase_if(links_, [now](const auto& to) { return now - to.second.wanted_at > kUnusedMax; });
  const std::uint64_t question = ++questions_;
  ++waiting_;
  KJ_DEFER(--waiting_);
  for (const std::string& address : addresses) want(address, question);
  Patience patience(seams_.clock, patience_);
  bool asks_again = false;
  while (true) {
    const std::chrono::nanoseconds step =
        asks_again ? std::min(kAskPairAgain, patience.step()) : patience.step();
    const std::chrono::nanoseconds until = seams_.clock.now() + step;
    co_await answered_.wait().exclusiveJoin(seams_.clock.after(step));
    const std::vector<PromiseAnswer> answers = answers_to(question);
    CO_ASSIGN_OR_RETURN(const std::optional<LogChoice> choice, choose_log(answers));
    if (choice) co_return answers[choice->best].state.end();
    if (patience.is_over()) co_return fail(no_majority(question));
    if (asks_again && seams_.clock.now() >= until) {
      const std::uint64_t again = ++questions_;
      for (const PromiseAnswer& answer : answers) want(answer.address, again);
    }
    asks_again = std::ranges::any_of(answers, names_ballot);
  }
}

void EndQuestion::want(const std::string& address, std::uint64_t question) {
  const auto [place, is_new] = links_.try_emplace(address);
  Link& link = place->second;
  if (question <= link.wanted) return;
  link.wanted = question;
  link.wanted_at = seams_.clock.now();
  wanted_.raise();
  if (is_new) link.tasks.add(serve(address, link));
}

Task<void> EndQuestion::serve(std::string address, Link& link) {
  Backoff pause(seams_.random, kCallAgainMin, kCallAgainMax);
  while (true) {
    while (waiting_ == 0 || link.answered >= link.wanted) co_await wanted_.wait();
    const std::uint64_t served = questions_;  // protocol R75
    const bool was_connected = link.connection.get() != nullptr;
    auto state = co_await ask_for_state(seams_, address, journal_, link.connection, patience_);
    if (!state) {
      link.problem = state.error().text();
      if (was_connected) continue;  // the node may have started again
      co_await seams_.clock.after(pause.next());
      continue;
    }
    pause.reset();
    link.answered = served;
    link.state = std::move(*state);
    link.problem.clear();
    for (const std::string& node : nodes_named_by(link.state)) want(node, served);
    answered_.raise();
  }
}

std::vector<PromiseAnswer> EndQuestion::answers_to(std::uint64_t question) const {
  std::vector<PromiseAnswer> answers;
  for (const auto& [address, link] : links_)
    if (link.answered >= question) answers.push_back({address, link.state});
  return answers;
}

Error EndQuestion::no_majority(std::uint64_t question) const {
  std::string text = fmt::format(
      "journal {}: the nodes that have said where the log ends are no majority:", journal_.name);
  for (const auto& [address, link] : links_)
    if (link.wanted >= question && link.answered < question)
      text += fmt::format(" {};", link.problem.empty() ? address + " is silent" : link.problem);
  return Error(ErrorCode::kBusy, std::move(text));
}

}  // namespace varve
