#include "tools/doctor/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/host_port.h"
#include "base/real/posix_directory.h"
#include "base/text/units.h"
#include "base/text/wall_time.h"
#include "journal/shared/shared_mount.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

constexpr Diagnosis::Duration kSlowSync = std::chrono::milliseconds(10);
constexpr Diagnosis::Duration kSlowName = std::chrono::seconds(1);
constexpr Diagnosis::Duration kClockDifferenceMax = std::chrono::seconds(2);
constexpr std::uint64_t kRoomBytes = std::uint64_t{1} << 30;  // for the log to grow, and images
constexpr std::int64_t kRenewalS = std::int64_t{30} * 86'400;

std::string duration_in_words(Diagnosis::Duration time) {
  const double ms = static_cast<double>(time.count()) / 1000;
  if (ms >= 1000) return fmt::format("{:.1f} s", ms / 1000);
  return fmt::format("{:.{}f} ms", ms, ms < 10 ? 2 : 0);
}

// The advice for a delay that is too near the lease.
std::string longer_lease(Diagnosis::Duration delay) {
  return fmt::format("`varve ha set --election-timeout {}s`",
                     std::clamp<std::int64_t>(
                         std::chrono::ceil<std::chrono::seconds>(10 * delay).count(), 1, 300));
}

}  // namespace

void Diagnosis::fine(std::string check, std::string subject, std::string text) {
  findings_.push_back({Severity::kFine, std::move(check), std::move(subject), std::move(text), ""});
}

void Diagnosis::warning(std::string check, std::string subject, std::string text,
                        std::string advice) {
  findings_.push_back({Severity::kWarning, std::move(check), std::move(subject), std::move(text),
                       std::move(advice)});
}

void Diagnosis::problem(std::string check, std::string subject, std::string text,
                        std::string advice) {
  findings_.push_back({Severity::kProblem, std::move(check), std::move(subject), std::move(text),
                       std::move(advice)});
}

void Diagnosis::unknown(std::string check, std::string subject, std::string text) {
  findings_.push_back(
      {Severity::kUnknown, std::move(check), std::move(subject), std::move(text), ""});
}

std::size_t Diagnosis::count(Severity verdict) const {
  return static_cast<std::size_t>(std::ranges::count(findings_, verdict, &DoctorFinding::verdict));
}

void Diagnosis::file_system(const std::string& subject, const std::string& type, bool shared) {
  const char* check = "file system";
  const char* advice = "put the directory on a local disk with ext4 or XFS";
  if (type == "tmpfs" || type == "ramfs")
    problem(check, subject, type + " is in memory, so a restart of the machine loses all", advice);
  else if (is_network_file_system(type) && !shared)
    problem(check, subject, type + " has no lock that keeps out another machine", advice);
  else if (type == "overlay" || type == "fuse.fuse-overlayfs")
    warning(check, subject, type + " is usually the root of a container, and is removed with it",
            "mount a volume at the directory");
  else
    fine(check, subject, type);
}

void Diagnosis::shared_mount(const std::string& subject, const MountEntry& mount) {
  if (!is_network_file_system(mount.type)) return;
  if (!is_nfs(mount))
    return unknown("mount", subject,
                   "the options of " + mount.type +
                       " are not checked; operating/shared-directory.md says what it must do");
  const std::vector<MountFlaw> flaws = flaws_of(mount);
  if (flaws.empty()) fine("mount", subject, "it has the options that a shared journal needs");
  for (const MountFlaw& flaw : flaws)
    findings_.push_back({flaw.is_unfit ? Severity::kProblem : Severity::kWarning, "mount", subject,
                         flaw.text, flaw.remedy});
  unknown("file server", subject,
          "a client cannot see whether the export has `sync`; without it a power loss of the "
          "server loses acknowledged transactions");
  if (mount.type == "nfs4")
    unknown("file server", subject,
            "a client cannot see whether delegations are off (Linux: fs.leases-enable=0); with "
            "them a machine that vanishes can stop all writes for two minutes");
}

void Diagnosis::space(const std::string& subject, std::uint64_t free_bytes,
                      std::uint64_t needed_bytes) {
  const std::string text = size_in_words(free_bytes) + " free";
  const char* advice = "free some space, or take a larger disk; a checkpoint lets the log shrink";
  if (free_bytes < needed_bytes)
    problem("space", subject, text + ", and the log needs " + size_in_words(needed_bytes), advice);
  else if (free_bytes - needed_bytes < kRoomBytes)
    warning("space", subject, text + ", which leaves less than 1 GiB for log and images", advice);
  else
    fine("space", subject, text);
}

void Diagnosis::sync(const std::string& subject, Duration median, Duration slow, Duration lease) {
  const std::string text =
      fmt::format("usually {}, slow ones {}", duration_in_words(median), duration_in_words(slow));
  const std::string advice = "give the log a disk of its own, best an SSD";
  const std::string against = text + "; the election timeout is " + duration_in_words(lease);
  if (2 * median > lease)
    problem("sync", subject, against, advice + ", or use " + longer_lease(slow));
  else if (4 * slow > lease)
    warning("sync", subject, against, advice + ", or use " + longer_lease(slow));
  else if (median > kSlowSync)
    warning("sync", subject, text + "; each commit takes at least that long", advice);
  else
    fine("sync", subject, text);
}

void Diagnosis::round_trip(const std::string& subject, Duration time, Duration lease) {
  const std::string text = fmt::format("{}; the election timeout is {}", duration_in_words(time),
                                       duration_in_words(lease));
  const std::string advice = "if the replicas are as far away, use " + longer_lease(time);
  if (2 * time > lease)
    problem("round trip", subject, text, advice);
  else if (10 * time > lease)
    warning("round trip", subject, text, advice);
  else
    fine("round trip", subject, text);
}

void Diagnosis::clock(const std::string& subject, Duration ahead) {
  if (std::chrono::abs(ahead) <= kClockDifferenceMax)
    return fine("clock", subject, "within 2 s of this machine's");
  warning("clock", subject,
          fmt::format("{} {} this machine's", duration_in_words(std::chrono::abs(ahead)),
                      ahead.count() > 0 ? "ahead of" : "behind"),
          "run NTP on both; certificates and the times in the log need it, elections do not");
}

void Diagnosis::certificate(const std::string& subject, std::int64_t end_s, std::int64_t now_s) {
  const std::string day = to_utc(static_cast<std::uint64_t>(end_s) * 1'000'000).substr(0, 10);
  const char* advice = "run `varve cluster renew`, or get a new one from your CA";
  if (end_s <= now_s)
    problem("certificate", subject, "it expired on " + day, advice);
  else if (end_s - now_s < kRenewalS)
    warning("certificate", subject, "it ends soon, on " + day, advice);
  else
    fine("certificate", subject, "valid until " + day);
}

void Diagnosis::name(const std::string& host, const std::vector<std::string>& addresses,
                     Duration took, bool alone) {
  const std::string text = fmt::format("{}", fmt::join(addresses, ", "));
  const auto is_loopback = [](const std::string& ip) { return HostPort{ip}.is_loopback(); };
  if (!alone && std::ranges::any_of(addresses, is_loopback))
    warning("name", host, text + ", which no other machine reaches",
            "let its node listen at 0.0.0.0, or correct /etc/hosts");
  else if (took > kSlowName)
    warning("name", host, text + ", after " + duration_in_words(took),
            "repair the name server, or put the name into /etc/hosts");
  else
    fine("name", host, text);
}

void Diagnosis::voters(const std::string& subject, const std::vector<std::string>& addresses,
                       bool has_ballot) {
  std::set<std::string> machines;
  for (const std::string& address : addresses) {
    const HostPort node = parse_host_port(address).value_or(HostPort{address});
    machines.insert(node.is_loopback() ? "localhost" : plain_host_name(node.host));
  }
  const std::size_t count = addresses.size();
  const std::string text = count_text(count, "voter");
  if (count < 3 && !has_ballot)
    warning("members", subject, text + ", so none may fail",
            "go to three with `varve journal add`; two may have an arbiter: "
            "operating/two-machines.md");
  else if (machines.size() < count)
    warning("members", subject, text + " on " + count_text(machines.size(), "machine"),
            "for real use, give each node a machine of its own");
  else if (has_ballot)
    fine("members", subject, text + " and an arbiter, so 1 may fail");
  else if (count % 2 == 0)
    warning("members", subject, fmt::format("{} survive no more failures than {}", text, count - 1),
            "add one with `varve journal add`, or remove one");
  else
    fine("members", subject, fmt::format("{}, so {} may fail", text, count / 2));
}

void Diagnosis::background(const std::string& subject, const WorkFinding& work) {
  const char* check = word_for(work.kind);
  switch (work.verdict) {
    case WorkVerdict::kFailing:
      return problem(check, subject, work.text,
                     "remove that cause, and it is tried again; "
                     "see \"A background task fails\" in operating/failures.md");
    case WorkVerdict::kUnattended:
      return warning(check, subject, work.text,
                     "give all replicas the same options; until then `varve ha transfer` to one "
                     "that has it");
    case WorkVerdict::kAtRisk:
      return warning(check, subject, work.text,
                     "repair that standby, or give all replicas the same options");
    case WorkVerdict::kOk:
      return fine(check, subject, work.text);
    case WorkVerdict::kUnknown:
      return unknown(check, subject, work.text);
    case WorkVerdict::kReady:
      if (work.has_age) fine(check, subject, work.text);
      break;
    case WorkVerdict::kOff:
      break;
  }
}

void Diagnosis::versions(const std::string& subject, const std::vector<NodeVersion>& all) {
  std::map<std::string, std::vector<std::string>> owners;
  for (const NodeVersion& one : all) owners[one.version].push_back(one.owner);
  if (owners.size() == 1) return fine("version", subject, "all have " + owners.begin()->first);
  std::vector<std::string> parts;
  parts.reserve(owners.size());
  for (const auto& [version, names] : owners)
    parts.push_back(fmt::format("{}: {}", version, fmt::join(names, ", ")));
  warning("version", subject, fmt::format("{}", fmt::join(parts, "; ")),
          "update the older ones, one machine after the other, as operating/upgrade.md says");
}

}  // namespace varve
