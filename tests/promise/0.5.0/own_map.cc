// Programs that put the readers of 0.5.0 over a map of their own. This file never changes.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tests/promise/0.3.0/states.h"
#include "varve/persistent_map.h"
#include "varve/record_map.h"
#include "varve/record_range.h"

namespace odd {
namespace {

std::string name_of(Job::Reader job) {
  return "job" + std::to_string(job.getId());
}

using NamedJobs = varve::Records<Job, name_of>;
using Ids = std::vector<std::uint64_t>;

// record_map.h: "What can be read of a map of records."
struct OwnJobs final : NamedJobs {
  OwnJobs() : NamedJobs(map, &changes) {
    for (const std::uint64_t id : {1, 10, 11, 2}) put(id);
  }
  using NamedJobs::read;

  void put(std::uint64_t id) {
    const auto job = varve::make_message<Job>([id](Job::Builder made) { made.setId(id); });
    map.put(key(job.root<Job>()), job.bytes());
    ++changes;
  }

  varve::PersistentMap<std::string, varve::Bytes> map;
  std::uint64_t changes = 0;
};

Ids ids_in(const auto& jobs) {
  Ids ids;
  for (const Job::Reader job : jobs) ids.push_back(job.getId());
  return ids;
}

TEST(OwnMap, records_read_a_map_with_text_keys) {
  const OwnJobs own;
  const NamedJobs& jobs = own;
  EXPECT_EQ(jobs.size(), 4u);
  EXPECT_FALSE(jobs.empty());
  EXPECT_TRUE(jobs.contains("job10"));
  EXPECT_FALSE(jobs.find("job3"));
  EXPECT_EQ(jobs.find("job2").value_or(Job::Reader()).getId(), 2u);
  EXPECT_EQ(ids_in(jobs), Ids({1, 10, 11, 2}));
  EXPECT_EQ(ids_in(jobs.from("job11")), Ids({11, 2}));

  const NamedJobs::Ranged page = jobs.starting_with("job1").after("job1").first(1);
  EXPECT_EQ(ids_in(page), Ids({10}));
  EXPECT_TRUE(page.has_more());
}

// record_map.h: "`changes`: counts those of `map`; null: it has none."
TEST(OwnMap, an_iterator_goes_on_after_a_change) {
  OwnJobs own;
  EXPECT_EQ(ids_in(NamedJobs::Range{NamedJobs::Iterator(own.map.at_rank(2))}), Ids({11, 2}));

  const NamedJobs::Range all{NamedJobs::Iterator(own.map.begin(), &own.map, &own.changes)};
  Ids seen;
  for (const Job::Reader job : all) {
    seen.push_back(job.getId());
    if (seen.back() == 10) own.put(100);
  }
  EXPECT_EQ(seen, Ids({1, 10, 100, 11, 2}));
}

// record_range.h: "`changes` counts those of a live map, and is null for a frozen one."
TEST(OwnMap, a_range_takes_functions_of_the_program) {
  using Range = varve::RecordRange<Job::Reader, std::string, varve::Bytes>;
  OwnJobs own;
  const auto frozen = own.map.freeze();
  const Range::Entries& entries = frozen;
  const Range::Read read = [](const Range::Entries::Iterator& at) {
    return OwnJobs::read(at.value());
  };
  const Range::Order order = [](const std::string& key) { return key.compare(0, 4, "job1"); };
  own.put(12);

  EXPECT_EQ(ids_in(Range(entries, {}, nullptr, read, order)), Ids({1, 10, 11}));
  EXPECT_EQ(ids_in(Range(own.map, {}, &own.changes, read, nullptr)), Ids({1, 10, 11, 12, 2}));
}

}  // namespace
}  // namespace odd
