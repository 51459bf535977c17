// Every thread of Varve starts through start_thread(). The standard library reports a refusal by an
// exception that names no limit, and that ends the process unless somebody catches it.
//
// All functions are inline, because the stores' back ends link only to Varve's public functions.
//
// Threads: any.
#pragma once

#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <cstddef>
#include <string>
#include <system_error>

#include "varve/error.h"

namespace varve {

// The value as `ulimit` prints it.
inline std::string ulimit_text(int resource, rlim_t unit) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return "unlimited";
  return std::to_string(limit.rlim_cur / unit);
}

// The system gives EAGAIN for each limit. So this maps a stack, to tell memory from the count.
inline std::string limits_of_a_new_thread() {
  std::size_t stack_bytes = 0;
  pthread_attr_t defaults;
  if (::pthread_attr_init(&defaults) == 0) {
    ::pthread_attr_getstacksize(&defaults, &stack_bytes);
    ::pthread_attr_destroy(&defaults);
  }
  void* stack =
      ::mmap(nullptr, stack_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (stack == MAP_FAILED)
    return "there is no address space for its stack of " + std::to_string(stack_bytes >> 10U) +
           " KiB; raise `ulimit -v` (now " + ulimit_text(RLIMIT_AS, 1024) +
           ") or `ulimit -d` (now " + ulimit_text(RLIMIT_DATA, 1024) + ")";
  ::munmap(stack, stack_bytes);
  return "raise the limit of threads: `ulimit -u` (now " + ulimit_text(RLIMIT_NPROC, 1) +
         "), or TasksMax or pids.max of the control group";
}

// Calls `start`, which makes a thread, or an object that owns threads. kBusy: the system has
// refused a thread, and the text names the limit.
template <typename Start>
Result<void> start_thread(const Start& start) {
  try {
    start();
  } catch (const std::system_error& error) {
    return fail(ErrorCode::kBusy,
                "starting a thread: " + error.code().message() + "; " + limits_of_a_new_thread());
  }
  return {};
}

}  // namespace varve
