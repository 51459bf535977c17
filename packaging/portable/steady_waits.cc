// glibc has pthread_cond_clockwait() only since 2.30. Without it, std::condition_variable turns
// each timeout into a time of the wall clock, and a step back of that clock lengthens the wait.
// So the linker sends two functions here: each condition variable gets CLOCK_MONOTONIC when it is
// made, and each timed wait uses that clock. packaging/portable/build refuses code that waits on
// the wall clock.
#include <pthread.h>

#include <cstdlib>
#include <ctime>

// NOLINTBEGIN(bugprone-reserved-identifier): the linker gives these names

// The constructor of std::condition_variable, whose only member is a pthread_cond_t.
extern "C" void __wrap__ZNSt18condition_variableC1Ev(pthread_cond_t* condition) {
  pthread_condattr_t steady;
  if (pthread_condattr_init(&steady) != 0 ||
      pthread_condattr_setclock(&steady, CLOCK_MONOTONIC) != 0 ||
      pthread_cond_init(condition, &steady) != 0)
    std::abort();
  pthread_condattr_destroy(&steady);
}

extern "C" int __wrap_pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                             clockid_t clock, const timespec* until) {
  if (clock != CLOCK_MONOTONIC) std::abort();
  return pthread_cond_timedwait(condition, mutex, until);
}

// NOLINTEND(bugprone-reserved-identifier)
