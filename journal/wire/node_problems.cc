#include "journal/wire/node_problems.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/text_parts.h"

namespace varve {

std::string without_address(std::string_view address, std::string_view problem) {
  std::vector<std::string> words;
  while (!problem.empty()) {
    const std::string_view word = take_until(problem, " ");
    const std::string_view bare = trimmed(word, ":,;");
    if (bare != address)
      words.emplace_back(word);
    else if (!words.empty() || !word.ends_with(':'))  // a leading "ADDRESS:" is dropped
      words.push_back(fmt::format("the node{}", word.substr(bare.size())));
  }
  return fmt::format("{}", fmt::join(words, " "));
}

std::string with_address(std::string_view address, std::string_view problem) {
  return fmt::format("{}: {}", address, without_address(address, problem));
}

void NodeProblems::add(std::string_view address, std::string_view problem) {
  std::string shared = without_address(address, problem);
  const auto same = std::ranges::find(entries_, shared, &Entry::problem);
  if (same == entries_.end())
    entries_.push_back({std::string(address), std::move(shared)});
  else
    same->addresses += fmt::format(", {}", address);
}

std::string NodeProblems::text() const {
  std::string text;
  for (const Entry& entry : entries_)
    text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", entry.addresses, entry.problem);
  return text;
}

}  // namespace varve
