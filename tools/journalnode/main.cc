// The `journalnode` daemon.
// Exit status: 0 success, 1 a failure, 2 wrong usage.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <iostream>

#include "tools/console/exit_status.h"
#include "tools/journalnode/command_line.h"
#include "tools/journalnode/daemon.h"

namespace {

// When the caller has closed a standard descriptor, a file that is opened later would get its
// number, and receive the output.
void occupy_standard_descriptors() {
  int descriptor = 0;
  while (descriptor >= 0 && descriptor <= 2) descriptor = ::open("/dev/null", O_RDWR);
  if (descriptor > 2) ::close(descriptor);
}

}  // namespace

int main(int argc, char** argv) {
  occupy_standard_descriptors();
  ::umask(077);  // the files hold secrets
  const auto invocation = varve::read_command_line({argv + 1, argv + argc}, VARVE_VERSION);
  if (!invocation) {
    std::cerr << "journalnode: " << invocation.error().text() << " (see journalnode --help)\n";
    return varve::kExitUsage;
  }
  if (!invocation->print.empty()) {
    std::cout << invocation->print << std::flush;
    return std::cout ? varve::kExitFine : varve::kExitFailed;
  }
  if (invocation->check) {
    const auto files = varve::check_files(invocation->config);
    if (!files) {
      std::cerr << "journalnode: " << files.error().text() << "\n";
      return varve::kExitUsage;
    }
    for (const std::string& warning : *files)
      std::cerr << "journalnode: warning: " << warning << "\n";
    std::cout << "the configuration is good\n" << std::flush;
    return varve::kExitFine;
  }
  return varve::run_daemon(*invocation, VARVE_VERSION);
}
