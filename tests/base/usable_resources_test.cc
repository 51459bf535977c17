// What the process may use under its affinity and its limit of addresses.
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include <thread>

#include "base/real/control_groups.h"

namespace varve {
namespace {

TEST(UsableResources, one_core_of_the_affinity_counts_and_not_those_of_the_machine) {
  std::thread([] {  // each thread has its own affinity
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(::sched_getcpu(), &one);
    ASSERT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
    EXPECT_EQ(usable_resources().cores, 1U);
  })
      .join();
}

TEST(UsableResources, a_limit_of_addresses_bounds_the_arenas_of_malloc) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_AS, &before), 0);
  if (before.rlim_cur != RLIM_INFINITY) GTEST_SKIP() << "the process has a limit already";
  EXPECT_EQ(usable_resources().arenas, 0U);
  // A sanitizer has reserved terabytes, so the limit must be this high.
  const rlimit limit{rlim_t{1} << 47U, RLIM_INFINITY};
  ASSERT_EQ(::setrlimit(RLIMIT_AS, &limit), 0);
  EXPECT_EQ(usable_resources().arenas, 1024U);
  ASSERT_EQ(::setrlimit(RLIMIT_AS, &before), 0);
}

}  // namespace
}  // namespace varve
