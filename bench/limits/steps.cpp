// Shows where the time of a commit goes, without a change to the program that is measured.
//
//   STEPS_FILE=FILE LD_PRELOAD=liblimit_steps.so PROGRAM
//
// It reads the clock around the system calls that receive, store and send. For each thread it keeps
// the time of each call, and the time between two calls that follow each other without a wait.
// Each of these steps adds a line "PROGRAM STEP MEDIAN_US" to FILE for every 500 times it is taken.
#include <dlfcn.h>
#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common.h"

namespace {

enum Call { kWait, kReceive, kStore, kSend, kCalls };
const char* const kNames[kCalls] = {"wait", "receive", "store", "send"};

struct Step {
  static constexpr size_t kTimes = 500;
  uint64_t times[kTimes];
  size_t count;

  void add(uint64_t ns, const char* from, const char* to) {
    times[count++] = ns;
    if (count < kTimes) return;
    count = 0;
    std::nth_element(times, times + kTimes / 2, times + kTimes);
    FILE* file = fopen(getenv("STEPS_FILE"), "a");
    if (file == nullptr) abort();
    fprintf(file, "%s %s-%s %.1f\n", program_invocation_short_name, from, to,
            times[kTimes / 2] / 1e3);
    fclose(file);
  }
};

thread_local Step inside[kCalls], between[kCalls][kCalls];
thread_local Call last_call;
thread_local uint64_t last_end;

template <typename Function, typename... Arguments>
auto timed(Call call, Function* function, Arguments... arguments) {
  const uint64_t began = now_ns();
  const auto result = function(arguments...);
  if (result <= 0) return result;  // a call that finds nothing is a part of the step around it
  const uint64_t ended = now_ns();
  between[last_call][call].add(began - last_end, kNames[last_call], kNames[call]);
  inside[call].add(ended - began, "in", kNames[call]);
  last_call = call;
  last_end = ended;
  return result;
}

}  // namespace

#define FORWARD(call, name, ...)                                                       \
  static const auto real = reinterpret_cast<decltype(&name)>(dlsym(RTLD_NEXT, #name)); \
  return timed(call, real, __VA_ARGS__)

int epoll_wait(int fd, epoll_event* events, int count, int timeout) {
  FORWARD(kWait, epoll_wait, fd, events, count, timeout);
}
ssize_t pwritev2(int fd, const iovec* pieces, int count, off_t offset, int flags) {
  FORWARD(kStore, pwritev2, fd, pieces, count, offset, flags);
}
ssize_t recv(int fd, void* out, size_t bytes, int flags) {
  FORWARD(kReceive, recv, fd, out, bytes, flags);
}
ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  FORWARD(kSend, sendmsg, fd, message, flags);
}
// Earlier builds use these two for their sockets.
ssize_t read(int fd, void* out, size_t bytes) {
  FORWARD(kReceive, read, fd, out, bytes);
}
ssize_t writev(int fd, const iovec* pieces, int count) {
  FORWARD(kSend, writev, fd, pieces, count);
}
