// A Service whose records change in the ways of bench/churn.py. It uses only the public headers,
// and obeys these lines on its input:
//
//   KIND FIRST COUNT BYTES DOUBLINGS CHOSEN SALT   commits a Step, in several transactions
//   checkpoint
//   rule                                           prints the manual's figure for the state
#include <algorithm>
#include <deque>
#include <iostream>
#include <sstream>
#include <string>

#include "churn.capnp.h"
#include "varve/record_index.h"
#include "varve/service.h"
#include "varve/timers.h"

namespace {

using varve::churn::Job;
using varve::churn::Step;

std::uint32_t draw(std::uint32_t id, std::uint32_t salt) {
  std::uint64_t bits = (id + 1ULL) * 0x9e3779b97f4a7c15 + salt * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 31U)) * 0x94d049bb133111eb;
  return static_cast<std::uint32_t>(bits >> 32U);
}

std::uint32_t user_of(Job::Reader job) {
  return job.getId() % 1000;
}
std::string worker_of(Job::Reader job) {
  return "worker-" + std::to_string(draw(job.getId(), job.getNote().size()) % 10'000) + ".fleet";
}

class Jobs final : public varve::RecordState<Step, varve::churn::Key> {
 public:
  varve::Reply apply(varve::TxId /*txid*/, Step::Reader step) override {
    const std::string kind = step.getKind();
    for (std::uint32_t id = step.getFirst(); id < step.getFirst() + step.getCount(); ++id) {
      const std::uint32_t drawn = draw(id, step.getSalt());
      const bool is_chosen = drawn % 1000 < step.getChosen();
      const int bytes = step.getBytes() * (1 << (drawn / 1000 % (step.getDoublings() + 1)));
      if (kind == "put" && is_chosen) put(plain_, id, bytes, false);
      if (kind == "grow") grow(id, bytes, is_chosen);
      if (kind == "touch")
        plain_.change(0, [id](Job::Builder job) { ++job.getNote()[id % job.getNote().size()]; });
      if (kind == "lease" && is_chosen) {
        put(leased_, id, bytes, false);
        leases_.set_lease(std::to_string(id), std::chrono::hours(1));
      }
      if (kind == "erase" && is_chosen && !plain_.erase(id) && leased_.erase(id))
        leases_.cancel(std::to_string(id));
    }
    return {};
  }

  varve::Reply query(const varve::StateView& view, varve::churn::Key::Reader key) const override {
    const auto note = plain_.in(view).find(key.getId()).value_or(Job::Reader()).getNote().asChars();
    return {.data = std::string(note.begin(), note.size())};
  }

  // docs/reference/performance.md, "Memory".
  std::uint64_t rule() const {
    std::uint64_t bytes = 0;
    const auto size_of = [](Job::Reader job) { return 8 * (job.totalSize().wordCount + 1); };
    for (const Job::Reader job : plain_) bytes += size_of(job) + 50;
    for (const Job::Reader job : leased_)
      bytes += size_of(job) + 50 + (8 + 50) + (4 + worker_of(job).size() + 50 + 50) + 250;
    return bytes * 11 / 10;
  }

 private:
  using Map = varve::RecordMap<Job, &Job::Reader::getId>;

  static void put(Map& map, std::uint32_t id, int bytes, bool is_done) {
    map.put({}, [&](Job::Builder job) {
      job.setId(id);
      job.setIsDone(is_done);
      std::uint32_t bits = draw(id, static_cast<std::uint32_t>(bytes));
      for (kj::byte& digit : job.initNote(static_cast<unsigned>(bytes))) {
        bits = (bits * 1664525) + 1013904223;
        digit = static_cast<kj::byte>('a' + (bits >> 28U));
      }
    });
  }
  void grow(std::uint32_t id, int more, bool finishes) {
    const auto job = plain_.find(id);
    if (job && !job->getIsDone())
      put(plain_, id, std::max(static_cast<int>(job->getNote().size()) + more, 1), finishes);
  }

  Map plain_{*this, "plain"};
  Map leased_{*this, "leased"};
  varve::RecordIndex<Map, user_of> by_user_{leased_};
  varve::RecordIndex<Map, worker_of> by_worker_{leased_};
  varve::Timers leases_{*this, "leases", nullptr};
};

// A transaction writes about 256 KiB, or 100 records that grow. Eight are in flight.
void commit(varve::Replica& replica, const std::string& line) {
  std::istringstream words(line);
  std::string kind;
  std::uint32_t first = 0;
  std::uint32_t count = 0;
  int bytes = 0;
  std::uint32_t doublings = 0;
  std::uint32_t chosen = 0;
  std::uint32_t salt = 0;
  words >> kind >> first >> count >> bytes >> doublings >> chosen >> salt;
  const std::uint32_t mean = ((std::max(bytes, 0) << (doublings + 1)) / (doublings + 2)) + 100;
  const std::uint32_t each =
      kind == "touch" ? count : (kind == "grow" ? 100 : std::max((256U << 10) / mean, 1U));
  std::deque<std::future<varve::Result<varve::Committed>>> open;
  for (std::uint32_t done = 0; done < count; done += each) {
    open.push_back(replica.submit(varve::make_message<Step>([&](Step::Builder step) {
      step.setKind(kind);
      step.setFirst(first + done);
      step.setCount(std::min(each, count - done));
      step.setBytes(bytes);
      step.setDoublings(doublings);
      step.setChosen(chosen);
      step.setSalt(salt);
    })));
    for (; open.size() > (done + each < count ? 7U : 0U); open.pop_front())
      open.front().get().value();
  }
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 2) return std::cerr << "usage: churn_server CONFIGURATION\n", 2;
  Jobs state;
  const auto service = varve::Service::start(argv[1], state);
  if (!service) return std::cerr << service.error().text() << "\n", 1;
  varve::Replica& replica = (*service)->replica();
  std::cout << "ready\n" << std::flush;
  for (std::string line; std::getline(std::cin, line); std::cout << "done\n" << std::flush) {
    if (line == "checkpoint") {
      replica.checkpoint().value();
    } else if (line == "rule") {
      std::uint64_t rule = 0;
      (void)replica.inspect([&] { rule = state.rule(); });
      const varve::Status status = replica.status();
      std::cout << R"({"rule":)" << rule << R"(,"applied":)" << status.applied.value
                << R"(,"leads":)" << (status.role == varve::Status::Role::kActive ? 1 : 0) << "}\n";
    } else {
      commit(replica, line);
    }
  }
}
