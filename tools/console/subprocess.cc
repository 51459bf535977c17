#include "tools/console/subprocess.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

// Adds the variables of this process, except those that `variables` sets.
void inherit_environment(std::vector<std::string>& variables) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable(*entry);
    const std::string_view name = variable.substr(0, variable.find('=') + 1);
    const auto sets_it = [name](const std::string& other) { return other.starts_with(name); };
    if (std::ranges::none_of(variables, sets_it)) variables.emplace_back(variable);
  }
}

// Uses only calls that are safe between fork and exec.
[[noreturn]] void become_program(const SubprocessOptions& options, int input, char* const* words,
                                 char* const* environment, pid_t parent) {
  if (options.user && (::setgid(*options.user) != 0 || ::setuid(*options.user) != 0)) ::_exit(126);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // after the change of user, which would clear it
  if (::getppid() != parent) ::_exit(1);
  if (input >= 0) ::dup2(input, STDIN_FILENO);
  if (options.output >= 0) ::dup2(options.output, STDOUT_FILENO);
  if (options.errors >= 0) ::dup2(options.errors, STDERR_FILENO);
  ::execve(options.program.c_str(), words, environment);
  ::_exit(127);
}

}  // namespace

std::vector<char*> exec_list(std::vector<std::string>& strings) {
  std::vector<char*> list(strings.size() + 1, nullptr);
  std::ranges::transform(strings, list.begin(), [](std::string& text) { return text.data(); });
  return list;
}

bool Subprocess::make_pipe(Stream& reading, Stream& writing) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return false;
  reading.reset(::fdopen(ends[0], "r"));
  writing.reset(::fdopen(ends[1], "w"));
  return reading && writing;
}

Result<Subprocess> Subprocess::start(SubprocessOptions options) {
  const auto failed = [&options](int error) {
    return fail(ErrorCode::kIo,
                fmt::format("starting {}: {}", options.program, std::strerror(error)));
  };
  Subprocess process;
  Stream its_input;
  Stream its_output;
  int input = -1;
  if (options.piped) {
    if (!make_pipe(its_input, process.in_) || !make_pipe(process.out_, its_output))
      return failed(errno);
    input = ::fileno(its_input.get());
    options.output = ::fileno(its_output.get());
  }
  inherit_environment(options.environment);
  const std::vector<char*> words = exec_list(options.words);
  const std::vector<char*> environment = exec_list(options.environment);
  const pid_t self = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) become_program(options, input, words.data(), environment.data(), self);
  if (child < 0) return failed(errno);
  process.pid_ = child;
  return process;
}

Result<Subprocess> Subprocess::start_self(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "varve");
  return start({.program = "/proc/self/exe", .words = std::move(arguments), .piped = true});
}

Subprocess::Subprocess(Subprocess&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)),
      out_(std::move(other.out_)),
      in_(std::move(other.in_)),
      status_(other.status_) {}

Subprocess::~Subprocess() {
  if (pid_ != 0) kill_and_wait();
}

std::optional<std::string> Subprocess::read_line(char end) {
  CHECK(out_ != nullptr);
  char* line = nullptr;
  std::size_t capacity = 0;
  const ssize_t length = ::getdelim(&line, &capacity, end, out_.get());
  std::optional<std::string> text;
  if (length > 0)
    text.emplace(line, static_cast<std::size_t>(length) - (line[length - 1] == end ? 1 : 0));
  std::free(line);
  return text;
}

void Subprocess::write_line(const std::string& line) {
  CHECK(in_ != nullptr);
  std::signal(SIGPIPE, SIG_IGN);  // the child may have ended
  std::fputs((line + "\n").c_str(), in_.get());
  std::fflush(in_.get());
}

void Subprocess::reap(int flags) {
  CHECK(pid_ > 0);
  if (status_) return;
  int status = 0;
  pid_t ended = ::waitpid(pid_, &status, flags);
  while (ended < 0 && errno == EINTR) ended = ::waitpid(pid_, &status, flags);
  // Where SIGCHLD is ignored, the system keeps no status, and waitpid() fails after the end.
  if (ended != 0) status_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

bool Subprocess::running() {
  reap(WNOHANG);
  return !status_;
}

int Subprocess::wait() {
  reap(0);
  return *status_;
}

void Subprocess::signal(int number) {
  CHECK(pid_ > 0);
  if (!status_) ::kill(pid_, number);
}

void Subprocess::kill_and_wait() {
  signal(SIGKILL);
  wait();
}

void Subprocess::pause() {
  signal(SIGSTOP);
}

void Subprocess::go_on() {
  signal(SIGCONT);
}

}  // namespace varve
