#include "journal/quorum/status/node_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace varve {

std::string without_address(std::string_view address, std::string problem) {
  if (const std::string subject = fmt::format("{}: ", address); problem.starts_with(subject))
    problem.erase(0, subject.size());
  const std::string connecting = fmt::format("connecting to {}", address);
  if (problem.starts_with(connecting + ":") || problem.starts_with(connecting + " "))
    problem.replace(0, connecting.size(), "connecting");
  const std::string certificate =
      fmt::format("the certificate of {},", address.substr(0, address.rfind(':')));
  if (const std::size_t at = problem.find(certificate); at != std::string::npos)
    problem.replace(at, certificate.size(), "its certificate,");
  return problem;
}

std::string with_address(std::string_view address, std::string problem) {
  return fmt::format("{}: {}", address, without_address(address, std::move(problem)));
}

void NodeProblems::add(std::string_view address, std::string problem) {
  problem = without_address(address, std::move(problem));
  const auto same = std::ranges::find(entries_, problem, &Entry::problem);
  if (same == entries_.end())
    entries_.push_back({std::string(address), std::move(problem)});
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
