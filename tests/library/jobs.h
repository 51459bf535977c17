// Two programs for the replicas of books_replicas.h: jobs whose records have a union, and a plain
// state machine without a schema.
#pragma once

#include <cstdint>
#include <cstring>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "library/records/residue_scope.h"
#include "tests/library/books.h"
#include "tests_ha/jobs.capnp.h"

namespace varve {

// The balance is the exit code of job 1, plus 1000 for each retry.
template <typename Change, typename Job>
class JobsOf : public RecordState<Change>, public Books {
 public:
  RecordMap<Job, &Job::Reader::getId> all{*this, "jobs"};

  StateMachine& machine() override { return *this; }
  std::int64_t balance() const override {
    const auto job = all.find(1);
    if (!job || !job->getState().isDone()) return 0;
    const auto done = job->getState().getDone();
    if constexpr (requires { done.getRetries(); })
      return done.getExit() + std::int64_t{1000} * done.getRetries();
    return done.getExit();
  }

  using RecordState<Change>::apply;
  Reply apply(TxId, typename Change::Reader root) override {
    const auto change = root.getChange();
    if (change.isPut()) all.put(change.getPut());
    if (change.isFinish())
      all.change(change.getFinish(), [](auto job) { job.getState().initDone().setExit(1); });
    Reply sum;
    for (unsigned i = 0; change.isUsage() && i < change.getUsage().size(); ++i)
      sum.code += change.getUsage()[i];
    return sum;
  }
};
using FirstJobs = JobsOf<jobs::FirstChange, jobs::First>;
using JobsWithRetries = JobsOf<jobs::ChangeWithRetries, jobs::WithRetries>;
using JobsWithOtherDefault = JobsOf<jobs::ChangeWithOtherDefault, jobs::WithOtherDefault>;

// FirstJobs as Varve 0.3.0 runs it. The engine sees no RecordState, so all residue stays.
class JobsOfOldRelease final : public StateMachine, public Books {
 public:
  StateMachine& machine() override { return *this; }
  std::int64_t balance() const override { return jobs_.balance(); }

  SchemaInfo schema() const override { return jobs_.schema(); }
  Reply apply(TxId txid, Bytes transaction) override {
    const ResidueScope kept(Residue::kKept);
    return jobs_.apply(txid, transaction);
  }
  std::shared_ptr<const StateView> freeze() override { return jobs_.freeze(); }
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override {
    jobs_.save(std::move(view), sink);
  }
  Result<void> load(ImageSource& source) override { return jobs_.load(source); }
  Result<void> finish_load() override { return jobs_.finish_load(); }
  void reset() override { jobs_.reset(); }
  void add_checksums(std::vector<PartChecksum>& parts) const override {
    jobs_.add_checksums(parts);
  }
  ImageCheck image_check() const override { return ImageCheck::kNone; }

 private:
  FirstJobs jobs_;
};

inline std::string queued_job() {
  return make_message<jobs::FirstChange>([](auto root) {
    root.initChange().initPut().setId(1);
    root.getChange().getPut().getState().initQueued().setSince(1'798'000'000);
  });
}
inline std::string finished_job() {
  return make_message<jobs::FirstChange>([](auto root) { root.initChange().setFinish(1); });
}
// Job 1 with the exit code 1. Its builder has switched the union.
inline std::string job_with_residue() {
  return make_message<jobs::FirstChange>([](auto root) {
    auto job = root.initChange().initPut();
    job.setId(1);
    job.getState().initQueued().setSince(UINT64_MAX);
    job.getState().initDone().setExit(1);
  });
}

// How a build of PlainSum differs from the first one.
struct PlainRules {
  bool knows_double = false;
  bool refuses_large = false;  // with a code
  bool caps_large = false;     // without a word
  bool shares_state = false;   // with its views
  bool has_checksum = false;
  bool forgets_at_load = false;
};

// A transaction is a number to add, or "double". A build takes what it does not know for "clear".
template <PlainRules kRules>
class PlainSum : public StateMachine, public Books {
 public:
  StateMachine& machine() override { return *this; }
  std::int64_t balance() const override { return sum_; }

  SchemaInfo schema() const override { return {.name = "sum"}; }
  Result<void> validate(Bytes transaction) const override {
    if (as_text(transaction) != "double" || kRules.knows_double) return {};
    return fail(ErrorCode::kRefused, "no such operation");
  }
  Reply apply(TxId, Bytes transaction) override {
    const std::string text(as_text(transaction));
    if (text == "double") return sum_ *= kRules.knows_double ? 2 : 0, Reply();
    const std::int64_t number = std::stoll(text);
    if (number > 500 && kRules.refuses_large) return {.code = 2};
    sum_ += number > 500 && kRules.caps_large ? 500 : number;
    return {};
  }
  void add_checksums(std::vector<PartChecksum>& parts) const override {
    if (kRules.has_checksum) parts.push_back({"sum", static_cast<std::uint64_t>(sum_)});
  }

  std::shared_ptr<const StateView> freeze() override {
    auto view = std::make_shared<Frozen>();
    view->sum = sum_;
    return view;
  }
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override {
    sink.add_section({.id = 1, .name = "sum"}, {[this, view](RecordBuffer& chunk) {
                       const auto& frozen = static_cast<const Frozen&>(*view);
                       std::memcpy(chunk.add(8).data(), kRules.shares_state ? &sum_ : &frozen.sum,
                                   8);
                       return false;
                     }});
  }
  Result<void> load(ImageSource& source) override {
    reset();
    source.consume(1, [this](std::uint32_t, const RecordView& records) -> Result<void> {
      if (!kRules.forgets_at_load) sum_ = load_as<std::int64_t>(records.record(0));
      return {};
    });
    return {};
  }
  Result<void> finish_load() override { return {}; }
  void reset() override { sum_ = 0; }

 private:
  struct Frozen final : StateView {
    std::int64_t sum = 0;
  };

  std::int64_t sum_ = 0;
};

template <typename Program>
constexpr BooksBuild kBuildOf{
    .make = []() -> std::unique_ptr<Books> { return std::make_unique<Program>(); }};

}  // namespace varve
