// Times each operation of the maps. A line has its name, its seconds of processor time, the name of
// its baseline, and the baseline's seconds, with tabs between them.
//
//   width_maps RECORDS BYTES    of the map with many records, and of the one large record
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <iostream>
#include <map>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "bench/width/shapes.h"
#include "varve/record_index.h"
#include "varve/record_state.h"

namespace varve::width {
namespace {

using Step = std::function<void(std::uint64_t)>;

volatile std::uint64_t sink = 0;  // NOLINT(*-non-const-global-*): it keeps the loops alive

double seconds_of(const std::function<void()>& work) {
  const double began = processor_seconds();
  work();
  return processor_seconds() - began;
}

// Runs each step in apply().
class Steps : public RecordState<Edit> {
 public:
  // Prints a row. A transaction has `batch` steps.
  void compare(const std::string& name, std::uint64_t count, std::uint64_t batch, const Step& own,
               const char* baseline, const Step& other) {
    std::uint64_t next = 0;
    work_ = [&] {
      for (const std::uint64_t end = std::min(count, next + batch); next < end;) own(next++);
    };
    const double own_s = seconds_of([&] {
      while (next < count) static_cast<StateMachine&>(*this).apply(TxId{1}, edit_.bytes());
    });
    const double other_s = seconds_of([&] {
      for (std::uint64_t i = 0; i < count; ++i) other(i);
    });
    std::cout << name << '\t' << own_s << '\t' << baseline << '\t' << other_s << '\n';
  }
  void use(MessageBytes edit) { edit_ = std::move(edit); }
  Edit::Reader applied() const { return applied_; }

 private:
  Reply apply(TxId /*txid*/, Edit::Reader edit) override {
    applied_ = edit;
    work_();
    return {};
  }

  MessageBytes edit_ = make_message<Edit>([](Edit::Builder edit) { edit.setRetry(1); });
  Edit::Reader applied_;
  std::function<void()> work_;
};

struct PlainJob {
  std::uint64_t id;
  std::uint32_t attempts;
  std::string name;
  std::string owner;
};

template <auto kKeyOf, typename Key>
class ManyRecords {
 public:
  ManyRecords(std::string shape, std::uint64_t count, Key PlainJob::* key)
      : shape_(std::move(shape)), count_(count), key_(key) {
    for (std::uint64_t i = 0; i < count; ++i)
      input_.push_back({scattered(i), 1, name_of(i), owner_of(i, count / 100)});
  }

  void run() {
    row("put", count_, [&](auto i) { put(i); }, [&](auto i) { put_plain(i); });
    reads();
    changes();
  }

 private:
  using Map = RecordMap<Job, kKeyOf>;
  struct State : Steps {
    Map jobs{*this, "jobs"};
    RecordIndex<Map, &Job::Reader::getOwner> by_owner{jobs};
  };

  const Key& key(std::uint64_t i) const { return input_[i * 7919 % count_].*key_; }
  void row(const std::string& name, std::uint64_t count, const Step& own, const Step& other) {
    state_.compare(name + ", by " + shape_, count, 100, own, "std::map", other);
  }
  static void add(const auto& range) {
    std::uint64_t sum = 0;
    for (const Job::Reader job : range) sum += job.getAttempts();
    sink = sum;
  }
  static void add_plain(auto&& range) {
    std::uint64_t sum = 0;
    for (const auto& entry : range) sum += entry.second.attempts;
    sink = sum;
  }
  void put(std::uint64_t i) {
    state_.jobs.put({}, [&one = input_[i]](Job::Builder job) {
      job.setId(one.id), job.setAttempts(1), job.setName(one.name), job.setOwner(one.owner);
    });
  }
  void put_plain(std::uint64_t i) {
    const PlainJob& one = input_[i];
    index_[{one.owner, one.*key_}] = &(plain_[one.*key_] = one);
  }

  void reads() {
    const Map& jobs = state_.jobs;
    const Step all = [&](auto) { add_plain(plain_); };
    const Step find = [&](auto i) { sink = plain_.at(key(i)).attempts; };
    const Step of_owner = [&](auto i) {
      const std::string& owner = input_[i].owner;
      for (auto at = index_.lower_bound({owner, Key()});
           at != index_.end() && at->first.first == owner; ++at)
        sink = at->second->attempts;
    };
    row("find", count_, [&](auto i) { sink = jobs.contains(key(i)); }, find);
    row("loop", 1, [&](auto) { add(jobs); }, all);
    row("range", 1, [&](auto) { add(jobs.all()); }, all);
    row(
        "reversed range", 1, [&](auto) { add(jobs.all().reversed()); },
        [&](auto) { add_plain(std::views::reverse(plain_)); });
    row(
        "page of ten", count_ / 10, [&](auto i) { add(jobs.all().after(key(i)).first(10)); },
        [&](auto i) {
          auto at = plain_.upper_bound(key(i));
          for (int left = 10; left > 0 && at != plain_.end(); --left) sink = at++->second.attempts;
        });
    row(
        "size of a range", count_ / 10, [&](auto i) { sink = jobs.all().after(key(i)).size(); },
        find);
    row(
        "range of an index", count_ / 100,
        [&](auto i) { add(state_.by_owner.equal_to(input_[i].owner)); }, of_owner);
    const auto view = state_.freeze();
    row("range of a view", 1, [&](auto) { add(jobs.in(*view).all()); }, all);
    row(
        "range of an index in a view", count_ / 100,
        [&](auto i) { add(state_.by_owner.in(*view).equal_to(input_[i].owner)); }, of_owner);
  }

  void changes() {
    const Step change = [&](auto i) {
      state_.jobs.change(key(i), [](Job::Builder job) { job.setAttempts(job.getAttempts() + 1); });
    };
    const Step change_plain = [&](auto i) { ++plain_.at(key(i)).attempts; };
    row("change", count_ / 10, change, change_plain);
    std::shared_ptr<const StateView> view = state_.freeze();
    row("change beside a view", count_ / 10, change, change_plain);
    view = nullptr;
    const Step change_and_undo = [&](auto i) {
      change(i);
      throw Rollback({});  // NOLINT(*-exception-baseclass)
    };
    state_.compare("change and Rollback, by " + shape_, count_ / 100, 1, change_and_undo,
                   "a bare throw", [](auto) {
                     try {
                       throw Rollback({});  // NOLINT(*-exception-baseclass)
                     } catch (const Rollback& rollback) {
                       sink = rollback.reply.data.size();
                     }
                   });
    row(
        "erase", count_ / 10, [&](auto i) { state_.jobs.erase(key(i)); },
        [&](auto i) {
          index_.erase({plain_.at(key(i)).owner, key(i)});
          plain_.erase(key(i));
        });
  }

  const std::string shape_;
  const std::uint64_t count_;
  Key PlainJob::* const key_;
  std::vector<PlainJob> input_;
  State state_;
  std::map<Key, PlainJob> plain_;
  std::map<std::pair<std::string, Key>, const PlainJob*> index_;
};

void one_large_record(const std::string& shape, unsigned bytes) {
  constexpr std::uint64_t kTimes = 200;
  struct State : Steps {
    RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
  } state;
  state.use(make_message<Edit>([&](Edit::Builder e) { fill_job(e.initPut(), 1, shape, bytes); }));
  const std::vector<char> from(bytes, 'x');
  std::vector<char> to(bytes);
  const auto row = [&](const std::string& name, const Step& own) {
    state.compare(name + ", large " + shape, kTimes, 1, own, "memcpy", [&](auto i) {
      std::memcpy(to.data(), from.data(), bytes);
      sink = static_cast<unsigned char>(to[i % bytes]);
    });
  };
  const auto change = [&](const std::string& name, const auto& edit) {
    row(name, [&](auto i) {
      state.jobs.change(1, [&](Job::Builder job) { edit(job, static_cast<unsigned>(i)); });
    });
  };
  row("put", [&](auto) { state.jobs.put(state.applied().getPut()); });
  change("change a number", [](Job::Builder job, unsigned i) { job.setAttempts(i + 2); });
  change("change a text", [](Job::Builder job, unsigned i) { job.setOwner(owner_of(i, 9)); });
  if (shape == "tasks")
    change("change an element",
           [](Job::Builder job, unsigned i) { job.getTasks()[i].setPhase(Phase::DONE); });
}

}  // namespace
}  // namespace varve::width

int main(int argc, char** argv) try {
  using varve::width::Job;
  using varve::width::ManyRecords;
  using varve::width::PlainJob;
  if (argc != 3) return 2;
  const std::uint64_t records = std::stoull(argv[1]);
  ManyRecords<&Job::Reader::getId, std::uint64_t>("number", records, &PlainJob::id).run();
  ManyRecords<&Job::Reader::getName, std::string>("path", records, &PlainJob::name).run();
  for (const char* shape : {"blob", "tasks"})
    varve::width::one_large_record(shape, static_cast<unsigned>(std::stoul(argv[2])));
} catch (const std::exception& error) {
  std::cerr << "width_maps: " << error.what() << '\n';
  return 1;
}
