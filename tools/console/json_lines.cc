#include "tools/console/json_lines.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "tools/console/exit_status.h"

namespace varve {
namespace {

volatile std::sig_atomic_t command_process = 0;  // a signal handler reaches nothing else

// A terminal sends its signals to both processes by itself.
void pass_signal_on(int number, siginfo_t* origin, void* /*context*/) {
  if (origin->si_code != SI_KERNEL) ::kill(command_process, number);
}

template <typename Value>
void print_json_line(StandardOutput& out, const char* key, const Value& value) {
  JsonWriter json(out);
  json.begin_object();
  json.field(key, value);
  json.end_object();
  json.end_line();
  out.flush();
}

// False: a read has failed.
bool print_steps(int descriptor, StandardOutput& out) {
  std::string line;
  std::array<char, 4096> bytes{};
  ssize_t count = 0;
  while ((count = TEMP_FAILURE_RETRY(::read(descriptor, bytes.data(), bytes.size()))) > 0) {
    for (const char c : std::string_view(bytes.data(), static_cast<std::size_t>(count))) {
      if (c != '\n') line += c;
      if (c != '\n' || line.empty()) continue;
      print_json_line(out, "step", line);
      line.clear();
    }
  }
  if (count < 0) std::perror("varve: reading the command's output");
  if (!line.empty()) print_json_line(out, "step", line);
  return count == 0;
}

}  // namespace

int run_with_json_lines(const std::function<int()>& command) {
  std::array<int, 2> ends{};
  const pid_t child = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (child < 0) {
    std::perror("varve: starting the command");
    return kExitFailed;
  }
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::dup2(ends[1], STDOUT_FILENO);
    ::close(ends[0]);
    ::close(ends[1]);
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    return command();
  }
  ::close(ends[1]);
  command_process = child;
  struct sigaction passing = {};
  passing.sa_sigaction = pass_signal_on;
  passing.sa_flags = SA_SIGINFO | SA_RESTART;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, &passing, nullptr);

  StandardOutput out(STDOUT_FILENO);
  const bool is_whole = print_steps(ends[0], out);
  ::close(ends[0]);
  int ended = 0;
  if (::waitpid(child, &ended, 0) != child) return kExitFailed;
  const int status = WIFEXITED(ended) ? WEXITSTATUS(ended) : 128 + WTERMSIG(ended);
  print_json_line(out, "exit_status", static_cast<std::uint64_t>(status));
  return out.finish() && is_whole ? status : kExitFailed;
}

}  // namespace varve
