#include "tools/doctor/doctor_command.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <kj/io.h>
#include <mntent.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/os_error.h"
#include "base/path.h"
#include "base/real/posix_directory.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/tls/certificates.h"
#include "base/tls/tls_network.h"
#include "journal/kinds/journal_kind.h"
#include "journal/lease_setting.h"
#include "tools/console/count_text.h"
#include "tools/doctor/cluster_checks.h"
#include "tools/doctor/findings.h"
#include "tools/journalnode/command_line.h"
#include "tools/journalnode/daemon.h"
#include "tools/setup/host_config.h"
#include "tools/view/journal_run.h"
#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {
namespace {

// Times durable writes in a directory, for `varve doctor`.
inline constexpr std::chrono::seconds kSyncProbeTimeout{10};

struct SyncTimes {
  std::chrono::microseconds median{0};
  std::chrono::microseconds slowest{0};
};

constexpr std::size_t kProbeSyncs = 50;
constexpr std::size_t kProbeBytes = 4096;
constexpr std::chrono::seconds kProbeTimeMax{2};

// What the child sends to its parent.
struct SyncReport {
  int error_number = 0;
  bool has_file = true;
  SyncTimes times{};
};

// As the log does, it writes over bytes that are on the disk already. It allocates no memory,
// because it runs after a fork() of a process with threads.
SyncReport time_syncs(std::string& name_template, const std::string& bytes) {
  const int file = ::mkstemp(name_template.data());
  if (file < 0) return {.error_number = errno, .has_file = false};
  ::unlink(name_template.c_str());
  const auto write_durably = [&](std::size_t size, std::size_t offset) {
    errno = ENOSPC;  // of a short write
    return ::pwrite(file, bytes.data(), size, static_cast<off_t>(offset)) ==
               static_cast<ssize_t>(size) &&
           ::fdatasync(file) == 0;
  };
  if (!write_durably(bytes.size(), 0)) return {.error_number = errno};
  using Steady = std::chrono::steady_clock;
  const auto end = Steady::now() + kProbeTimeMax;
  std::array<std::chrono::microseconds, kProbeSyncs> times{};
  std::size_t count = 0;
  for (; count == 0 || (count < kProbeSyncs && Steady::now() < end); ++count) {
    const auto began = Steady::now();
    if (!write_durably(kProbeBytes, count * kProbeBytes)) return {.error_number = errno};
    times.at(count) = std::chrono::duration_cast<std::chrono::microseconds>(Steady::now() - began);
  }
  std::ranges::sort(std::span(times).first(count));
  return {.times = {times.at(count / 2), times.at(count - 1)}};
}

// A process cannot end while one of its threads waits for a disk, so a child makes the writes.
// Blocks, and leaves no file behind. nullopt: the disk has not answered within kSyncProbeTimeout.
// It goes past the seams, because the real disk is its subject.
Result<std::optional<SyncTimes>> probe_syncs(const std::string& directory) {
  std::string name_template = directory + "/.varve-doctor-XXXXXX";
  const std::string bytes(kProbeSyncs * kProbeBytes, 'v');
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail(os_error(errno, "making a pipe"));
  const kj::AutoCloseFd from_child(ends[0]);
  kj::AutoCloseFd to_parent(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return fail(os_error(errno, "starting a process"));
  if (child == 0) {
    // A reader of the doctor's output must not wait for a child that hangs.
    ::close(STDOUT_FILENO);
    ::close(STDERR_FILENO);
    const SyncReport report = time_syncs(name_template, bytes);
    ::_exit(::write(to_parent.get(), &report, sizeof report) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
  }
  to_parent = nullptr;

  pollfd answer{.fd = from_child.get(), .events = POLLIN, .revents = 0};
  const auto timeout_ms = static_cast<int>(std::chrono::milliseconds(kSyncProbeTimeout).count());
  int ready = 0;
  while ((ready = ::poll(&answer, 1, timeout_ms)) < 0 && errno == EINTR) {
  }
  // The child is not killed: it removes its file when the disk answers again, and then ends.
  if (ready == 0) return std::nullopt;
  SyncReport report;
  const bool has_report = ::read(from_child.get(), &report, sizeof report) == sizeof report;
  ::waitpid(child, nullptr, 0);
  if (!has_report) return fail(ErrorCode::kIo, "the process that times the writes was killed");
  if (report.error_number == 0) return report.times;
  const char* doing = report.has_file ? "writing a file" : "creating a file";
  return fail(os_error(report.error_number, doing));
}

// The checks of `varve doctor` on this machine. They block, and leave no file behind. They go past
// the seams, because the real machine is their subject.

struct DirectoryCheck {
  std::string path;  // when it is missing, the nearest directory above it is checked
  bool shared = false;
  std::uint64_t needed_bytes = 0;  // 0: as much as a node with the default configuration needs
};

// That of the last mount at the longest beginning of the path, which has no symbolic links.
std::string file_system_type(const std::string& path) {
  std::string type = "unknown";
  std::size_t longest = 0;
  std::FILE* mounts = ::setmntent("/proc/self/mounts", "r");
  if (mounts == nullptr) return type;
  while (const mntent* mount = ::getmntent(mounts)) {
    const std::string at = mount->mnt_dir;
    if (at.size() < longest || (at != "/" && !(path + "/").starts_with(at + "/"))) continue;
    longest = at.size();
    type = mount->mnt_type;
  }
  ::endmntent(mounts);
  return type;
}

std::uint64_t bytes_for_a_log(const AllOptions& config) {
  return (config.node.prepared_segments + 1) * config.node.segment_bytes_max +
         config.node.disk_reserve_bytes;
}

// File system, mount options, space and sync time.
void check_disk(const DirectoryCheck& directory, Diagnosis::Duration lease, Diagnosis& diagnosis) {
  const std::string& subject = directory.path;
  PathError failed;
  const Result<Path> absolute = absolute_path(subject);
  if (!absolute)
    return diagnosis.problem("directory", subject, absolute.error().text(),
                             "name a directory by its whole path");
  const Path nearest = nearest_existing(*absolute);
  const std::string path = real_path(nearest).value_or(nearest).string();
  if (!boost::filesystem::is_directory(path, failed) && !failed)
    failed = make_error_code(boost::system::errc::not_a_directory);
  const std::uint64_t free_bytes = failed ? 0 : boost::filesystem::space(path, failed).available;
  if (failed)
    return diagnosis.problem("directory", subject, failed.message(),
                             "name a directory, and run this as the user of the node");
  diagnosis.file_system(subject, file_system_type(path), directory.shared);
  if (const auto opened = PosixDirectory::open(path); opened && directory.shared)
    diagnosis.shared_mount(subject, (*opened)->mount().value_or(MountEntry()));
  const std::uint64_t needed = directory.needed_bytes;
  diagnosis.space(subject, free_bytes, needed > 0 ? needed : bytes_for_a_log({}));
  const Result<std::optional<SyncTimes>> times = probe_syncs(path);
  if (times && *times)
    diagnosis.sync(subject, (*times)->median, (*times)->slowest, lease);
  else if (times)
    diagnosis.problem("sync", subject,
                      fmt::format("a write has not ended after {} s", kSyncProbeTimeout.count()),
                      "the disk hangs: see the kernel's log, and whether the mount is frozen");
  else
    diagnosis.problem("sync", subject, times.error().within(path).text(),
                      "run this as the user of the node, who must be able to write there");
}

void check_tls_files(const TlsFiles& files, const CertificateUse& use, std::int64_t now_s,
                     Diagnosis& diagnosis) {
  struct stat key = {};
  const bool key_is_file = ::stat(files.key.c_str(), &key) == 0 && S_ISREG(key.st_mode);
  if (key_is_file && (key.st_mode & (S_IROTH | S_IWOTH)) != 0)
    diagnosis.warning("key", files.key, "every user of this machine has access to it",
                      "give it the mode 0600");
  const Result<CertificateFindings> examined =
      TlsNetwork::examine_files(files, use, static_cast<std::uint64_t>(now_s) * 1'000'000);
  if (!examined) return;  // the files were read before, and that failure is told
  const CertificateFindings& found = *examined;
  const char* const other_files =
      "take the files that `varve cluster` wrote for this host, or see operating/tls.md";
  if (!found.out_of_date.empty() && found.end_s > now_s)
    diagnosis.problem("certificate", files.certificate, found.out_of_date,
                      found.has_early_authority
                          ? "set the clock of this machine; if the clock is right, the CA was made "
                            "with a wrong one: run `varve cluster change-ca`"
                          : "set the clock of this machine; if the clock is right, run `varve "
                            "cluster renew`");
  else if (!found.fault.empty() && use.serves)
    diagnosis.problem("certificate", files.certificate, found.fault, other_files);
  else
    diagnosis.certificate(files.certificate, found.end_s, now_s);
  // The servers of a mere client may trust other CAs than the client does.
  if (!found.fault.empty() && !use.serves)
    diagnosis.warning("certificate", files.certificate, found.fault, other_files);
  if (!found.revoked.empty())
    diagnosis.problem("revocation", files.certificate, found.revoked,
                      "take the key and the certificate that `varve cluster revoke` has written");
  for (const std::string& fault : found.list_faults)
    diagnosis.warning("revocation", files.authorities, fault, "get a new list from that CA");
  for (const std::string& doubt : found.doubts)
    diagnosis.warning("certificate", files.certificate, doubt, other_files);
}

// The configuration of a journal node, and the directory and the certificate that it names.
void check_node_config(const std::string& path, Diagnosis::Duration lease, std::int64_t now_s,
                       Diagnosis& diagnosis) {
  const char* advice = "correct that; the node does not start before";
  const Result<Invocation> read = read_command_line({"--config", path}, "");
  if (!read) return diagnosis.problem("configuration", path, read.error().text(), advice);
  const AllOptions& config = read->config;
  const HostPort listen = parse_host_port(config.node.listen).value_or(HostPort{});
  if (const auto usable = check_files(config); !usable)
    diagnosis.problem("configuration", path, usable.error().text(), "correct that");
  else if (!config.uses_tls() && !listen.is_loopback())
    diagnosis.warning("configuration", path,
                      "whoever reaches " + config.node.listen + " has all permissions",
                      "use TLS: `varve cluster init` writes the files");
  else
    diagnosis.fine("configuration", path, "the node listens at " + config.node.listen);
  if (config.uses_tls())
    check_tls_files(config.node.tls, use_of_certificate(config), now_s, diagnosis);
  if (const auto names = unasked_log_readers(config); !names.empty())
    diagnosis.warning(
        "permissions", path,
        fmt::format("these older clients can read the whole log and the images: {}",
                    fmt::join(names, ", ")),
        "name them in `varve cluster client` again, with --read-log only if they need the log");
  check_disk({config.node.directory, false, bytes_for_a_log(config)}, lease, diagnosis);
}

constexpr char kInstalledConfig[] = "/etc/varve/journalnode.toml";
constexpr char kDoctorFooter[] = R"(
Without a journal, --config and --dir it checks /etc/varve/journalnode.toml, or else
the working directory if it may write there.
Exit status: 0 no problem, but perhaps warnings; 1 a problem.)";

struct DoctorCall {
  JournalOptions common;
  std::optional<JournalUrl> journal;
  std::string config;
  std::string directory;
  bool lacks_config = false;  // nothing was named, and none is installed
};

void print_doctor_finding(JournalConsole& console, const DoctorFinding& finding) {
  const char* verdict = std::array{"ok", "warning", "problem", "unknown"}.at(
      static_cast<std::size_t>(finding.verdict));
  if (!console.json()) {
    console.out().write(escaped(fmt::format("{:<8} {:<13} {}: {}", verdict, finding.check,
                                            finding.subject, finding.text)) +
                        "\n");
    if (!finding.advice.empty())
      console.out().write(fmt::format("{:22} -> {}\n", "", finding.advice));
    return;
  }
  JsonWriter json(console.out());
  json.begin_object();
  json.field("verdict", verdict);
  json.field("check", finding.check);
  json.field("subject", finding.subject);
  json.field("text", finding.text);
  json.field("advice", finding.advice);
  json.end_object();
  json.end_line();
}

Task<void> examine_and_print(JournalConsole& console, const DoctorCall& call) {
  Diagnosis diagnosis;
  const auto now_s = static_cast<std::int64_t>(console.seams().clock.wall_us() / 1'000'000);
  std::chrono::milliseconds lease = lease_of(Configuration{});
  const JournalOptions& common = call.common;
  const TlsFiles tls{common.tls_certificate, common.tls_key, common.tls_authorities};
  if (tls.any()) check_tls_files(tls, {}, now_s, diagnosis);
  if (call.journal) {
    lease = co_await check_cluster(console.seams(), *call.journal, diagnosis);
    if (const KindTraits traits = kind_of(*call.journal).traits(); traits.has_files)
      check_disk({call.journal->path, !traits.own_directory}, lease, diagnosis);
  }
  if (call.lacks_config)
    diagnosis.unknown("configuration", kInstalledConfig,
                      "there is none; name a journal, --config or --dir");
  if (!call.config.empty()) check_node_config(call.config, lease, now_s, diagnosis);
  if (!call.directory.empty()) check_disk({call.directory}, lease, diagnosis);

  std::vector<DoctorFinding> findings = diagnosis.findings();
  if (!console.json())  // people read first what is wrong
    std::ranges::stable_sort(findings, {}, [](const DoctorFinding& finding) {
      return std::array{3, 1, 0, 2}.at(static_cast<std::size_t>(finding.verdict));
    });
  for (const DoctorFinding& finding : findings) print_doctor_finding(console, finding);
  const std::size_t problems = diagnosis.count(Severity::kProblem);
  const std::string counts =
      fmt::format("{}, {}", count_text(problems, "problem"),
                  count_text(diagnosis.count(Severity::kWarning), "warning"));
  console.flush();
  if (problems > 0)
    console.problem(counts);
  else if (!console.json())
    console.step(counts);
}

int run_doctor(DoctorCall call) {
  if (!call.common.journal.empty()) {
    const Result<JournalUrl> journal = typed_journal(call.common.journal);
    if (!journal) return complain_of_usage(journal.error().text());
    call.journal = *journal;
  } else if (call.config.empty() && call.directory.empty()) {
    // One that this user may not even look for is named, so that the check says why.
    call.lacks_config = path_is_missing(kInstalledConfig);
    if (!call.lacks_config)
      call.config = kInstalledConfig;
    else if (::access(".", W_OK | X_OK) == 0)  // where it may not write, no journal is meant to be
      call.directory = ".";
  }
  return run_on_console(
      call.common, [&call](JournalConsole& console) { return examine_and_print(console, call); });
}

}  // namespace

void add_doctor_command(CLI::App& app, Command& chosen) {
  const auto call = std::make_shared<DoctorCall>();
  CLI::App& command = *app.add_subcommand(
      "doctor", "Check this machine or a cluster, and say what to do about each finding");
  command.footer(kDoctorFooter + 1);
  command
      .add_option("JOURNAL", call->common.journal,
                  "check the nodes and replicas of this journal, or its directory")
      ->type_name("");
  command
      .add_option("--config", call->config,
                  "check this configuration of a journal node, with its disk and its certificate")
      ->type_name("FILE");
  command.add_option("--dir", call->directory, "check the disk of this directory")
      ->type_name("DIR");
  command.add_flag("--json", call->common.view.json, "print JSON, one finding on each line");
  add_tls_options(command, call->common);
  command.final_callback([call, &chosen] { chosen = [call] { return run_doctor(*call); }; });
}

}  // namespace varve
