// Programs that derive from classes of 0.5.0, and use common names that those classes did not have.
// This file never changes.
#include <gtest/gtest.h>

#include <cstdint>
#include <type_traits>
#include <vector>

#include "tests/promise/0.3.0/states.h"
#include "varve/record_map.h"
#include "varve/record_section.h"

namespace odd::own_names {
namespace {

using Entries = std::vector<std::uint64_t>;

struct Cursor : decltype(Jobs::jobs)::Iterator {
  explicit Cursor(const Jobs& state) : Iterator(state.jobs.begin()) {}

  Entries rest() {
    Entries ids;
    for (; *this != std::default_sentinel; ++*this) ids.push_back((**this).getId());
    return ids;
  }
};

TEST(OwnNames, a_derived_iterator_sees_the_types_of_its_program) {
  Jobs state;
  state.jobs.put(varve::make_message<Job>([](Job::Builder job) { job.setId(7); }));
  EXPECT_EQ(Cursor(state).rest(), Entries({7}));
}

class Stateful {
 protected:
  int state_ = 0;
};

class OwnSection : public varve::RecordSection, Stateful {
  static_assert(std::is_same_v<decltype(state_), int>);

 protected:
  ~OwnSection() = default;
};

}  // namespace
}  // namespace odd::own_names
