// The inputs of `bench/run --only width`, and its clock.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>
#include <string_view>

#include "width.capnp.h"

namespace varve::width {

inline double processor_seconds() {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

// Different numbers give different results, in no order.
inline std::uint64_t scattered(std::uint64_t number) {
  number *= 0x9e3779b97f4a7c15;
  return number ^ (number >> 29U);
}

inline std::string name_of(std::uint64_t number) {
  return "/queues/nightly/job-" + std::to_string(scattered(number) >> 16U);
}
inline std::string owner_of(std::uint64_t number, std::uint64_t owners) {
  return "user" + std::to_string(scattered(number + 1) % owners);
}

// `shape`: "small", or the field that gets about `bytes` bytes.
inline void fill_job(Job::Builder job, std::uint64_t id, std::string_view shape, unsigned bytes) {
  job.setId(id);
  job.setAttempts(1);
  job.setName(name_of(id));
  job.setOwner(owner_of(id, 1000));
  std::uint64_t next = id;
  if (shape == "text") {
    for (char& letter : job.initText(bytes))
      letter = static_cast<char>('a' + (scattered(++next) % 26));
  } else if (shape == "blob") {
    for (kj::byte& byte : job.initBlob(bytes)) byte = static_cast<kj::byte>(scattered(++next));
  } else if (shape == "samples") {
    auto samples = job.initSamples(bytes / 8);
    for (unsigned i = 0; i < samples.size(); ++i)
      samples.set(i, static_cast<double>(scattered(++next) % 100'000) / 100);
  } else if (shape == "tasks") {
    for (Task::Builder task : job.initTasks(bytes / 56)) {
      task.setId(++next);
      task.setPhase(Phase::RUNNING);
      task.setCores(1.5);
      task.setNode("node-" + std::to_string(scattered(next) % 5000));
      task.setPorts({static_cast<std::uint16_t>(8000 + (next % 100))});
    }
  }
}

}  // namespace varve::width
