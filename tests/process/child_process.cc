#include "tests/process/child_process.h"

#include <pwd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "base/check.h"

namespace varve {

namespace {

constexpr std::chrono::seconds kPatience{60};

uid_t uid_of_nobody() {
  const passwd* entry = getpwnam("nobody");
  return entry == nullptr ? 65534 : entry->pw_uid;
}

Subprocess start_launch(const Launch& launch, int output) {
  CHECK(output >= 0);
  SubprocessOptions options{.program = launch.command.at(0),
                            .words = launch.command,
                            .environment = launch.environment,
                            .output = output,
                            .errors = output};
  if (launch.unprivileged) options.user = uid_of_nobody();
  Result<Subprocess> process = Subprocess::start(std::move(options));
  CHECK(process.has_value(), process.error().text());
  return *std::move(process);
}

}  // namespace

ChildProcess::ChildProcess(const Launch& launch)
    : output_(memfd_create("output", MFD_CLOEXEC)), process_(start_launch(launch, output_)) {}

ChildProcess::~ChildProcess() {
  close(output_);
}

// The state is the letter behind the name in parentheses.
bool ChildProcess::stands_still() const {
  std::string stat;
  std::getline(std::ifstream("/proc/" + std::to_string(process_.pid()) + "/stat"), stat);
  const std::size_t name_end = stat.rfind(") ");
  return name_end != std::string::npos && stat[name_end + 2] == 'T';
}

bool ChildProcess::wait_until(const std::function<bool()>& condition) {
  const auto until = std::chrono::steady_clock::now() + kPatience;
  while (!condition()) {
    if (ended()) return condition();
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

int ChildProcess::wait() {
  return wait_until([this] { return ended(); }) ? process_.wait() : -1;
}

std::string ChildProcess::output() const {
  const off_t size = lseek(output_, 0, SEEK_END);
  std::string text(static_cast<std::size_t>(size), '\0');
  const ssize_t got = pread(output_, text.data(), text.size(), 0);
  text.resize(got < 0 ? 0 : static_cast<std::size_t>(got));
  return text;
}

std::string ChildProcess::threads() const {
  std::string text;
  std::error_code gone;
  for (const auto& thread : std::filesystem::directory_iterator(
           "/proc/" + std::to_string(process_.pid()) + "/task", gone))
    for (const char* file : {"comm", "stat", "wchan", "stack"}) {
      std::ifstream in(thread.path() / file);
      text += std::string(std::istreambuf_iterator<char>(in), {}) + "\n";
    }
  return text;
}

Ran run(const Launch& launch) {
  ChildProcess process(launch);
  Ran ran;
  ran.status = process.wait();
  ran.output = process.output();
  return ran;
}

std::string find_program(const std::string& name) {
  for (const char* directory : {"/usr/sbin/", "/sbin/", "/usr/bin/", "/bin/", "/usr/local/bin/"})
    if (const std::string path = directory + name; access(path.c_str(), X_OK) == 0) return path;
  return "";
}

std::string find_library(const std::string& name) {
  for (const char* directory : {"/usr/lib/x86_64-linux-gnu/", "/usr/lib/aarch64-linux-gnu/",
                                "/usr/lib64/", "/usr/lib/", "/usr/local/lib/"})
    if (const std::string path = directory + name; access(path.c_str(), R_OK) == 0) return path;
  return "";
}

}  // namespace varve
