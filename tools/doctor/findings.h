// What `varve doctor` makes of the facts that it has measured. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/disk.h"
#include "journal/wire/work_findings.h"

namespace varve {

enum class Severity : std::uint8_t { kFine, kWarning, kProblem, kUnknown };

struct DoctorFinding {
  Severity verdict = Severity::kFine;
  std::string check;    // "sync"
  std::string subject;  // a directory, a file, a node or a journal
  std::string text;
  std::string advice;  // what to do; empty only when it is fine or unknown
};

struct NodeVersion {
  std::string owner;
  std::string version;
};

// Judges one fact after the other, and keeps the findings in that order.
class Diagnosis {
 public:
  using Duration = std::chrono::microseconds;

  void fine(std::string check, std::string subject, std::string text);
  void warning(std::string check, std::string subject, std::string text, std::string advice);
  void problem(std::string check, std::string subject, std::string text, std::string advice);
  void unknown(std::string check, std::string subject, std::string text);

  // `type` is as /proc/mounts has it. `shared`: several machines use the directory.
  void file_system(const std::string& subject, const std::string& type, bool shared);
  // Of a directory that several machines use.
  void shared_mount(const std::string& subject, const MountEntry& mount);
  // `needed_bytes`: what a journal takes before its first transaction, or the reserve of a node.
  void space(const std::string& subject, std::uint64_t free_bytes, std::uint64_t needed_bytes);
  // `slow`: the 99th percentile, or the slowest of a few.
  void sync(const std::string& subject, Duration median, Duration slow, Duration lease);
  void round_trip(const std::string& subject, Duration time, Duration lease);
  // `ahead`: of this machine's clock.
  void clock(const std::string& subject, Duration ahead);
  void certificate(const std::string& subject, std::int64_t end_s, std::int64_t now_s);
  // `alone`: no host of the journal has an address beyond loopback.
  void name(const std::string& host, const std::vector<std::string>& addresses, Duration took,
            bool alone);
  void voters(const std::string& subject, const std::vector<std::string>& addresses,
              bool has_ballot);
  void versions(const std::string& subject, const std::vector<NodeVersion>& all);
  // Work that is off, or that has not been tried yet, is no finding.
  void background(const std::string& subject, const WorkFinding& work);

  const std::vector<DoctorFinding>& findings() const { return findings_; }
  std::size_t count(Severity verdict) const;

 private:
  std::vector<DoctorFinding> findings_;
};

}  // namespace varve
