// A batch scheduler: docs/programming/resource-manager.md explains it.
#pragma once

#include "manager.capnp.h"
#include "varve/calls.h"
#include "varve/record_index.h"
#include "varve/record_value.h"
#include "varve/timers.h"

namespace manager {

inline constexpr std::uint64_t kUnknown = 1;  // a reply's code: no such worker, or no such attempt
inline constexpr std::uint64_t kNoRoom = 2;   // for a gang

inline auto user_and_state(Job::Reader job) {
  return std::pair(job.getUser(), job.getState());
}
inline auto worker_if_running(Job::Reader job) {
  return job.getState() == State::RUNNING ? std::optional(job.getWorker()) : std::nullopt;
}
inline auto room_of(Worker::Reader worker) {
  return std::pair(worker.getCores(), worker.getMemoryMib());
}

varve::Reply page_of(const auto& range) {
  return {.data = varve::make_message<Page>([&](Page::Builder page) {
            varve::copy_to_list(range, page, &Page::Builder::initJobs);
            page.setMore(range.has_more());
          })};
}

class Manager : public varve::RecordState<Operation, Question, Page> {
 public:
  varve::RecordMap<Worker, &Worker::Reader::getName> workers{*this, "workers"};
  varve::RecordMap<Job, &Job::Reader::getId> jobs{*this, "jobs"};
  varve::RecordValue<Counters> counters{*this, "counters"};

  varve::RecordIndex<decltype(jobs), &Job::Reader::getState> by_state{jobs};
  varve::RecordIndex<decltype(jobs), user_and_state> by_user{jobs};
  varve::RecordIndex<decltype(jobs), worker_if_running> by_worker{jobs};
  varve::RecordIndex<decltype(workers), room_of> by_room{workers};

  varve::Timers leases{*this, "workers", [this](const std::string& worker) { lose(worker); }};
  varve::Timers cleanups{*this, "jobs", [this](auto& id) { jobs.erase(std::stoull(id)); }};

  varve::Calls<Heartbeat, Page> heartbeats{*this, [this](auto& call, auto) { return hear(call); }};
  varve::SubmitterRule<Operation> only_for_oneself{*this, check_name};

  varve::Versions versions() const override { return {.oldest = 1, .newest = 2}; }

  varve::Reply apply(varve::TxId /*txid*/, Operation::Reader operation) override {
    if (operation.isRegister()) return enrol(operation.getRegister());
    if (operation.isSubmitGang()) return submit_gang(operation.getSubmitGang());
    if (operation.isSubmit()) return {.data = std::to_string(submit(operation.getSubmit()))};
    return finish(operation.getFinish());
  }

  varve::Reply query(const varve::StateView& view, Question::Reader question) const override {
    if (question.isJob()) return page_of(jobs.in(view).equal_to(question.getJob()));
    const auto list = question.getList();
    const auto all = by_user.in(view).equal_to(list.getUser(), list.getState());
    return page_of(
        all.after({{list.getUser(), list.getState()}, list.getAfter()}).first(list.getLimit()));
  }

 private:
  // The answer to a heartbeat has all jobs that the worker shall run.
  varve::Reply hear(varve::Call& call) const {
    if (!leases.renew(call, call.caller())) return {.code = kUnknown};
    return page_of(by_worker.in(call.view()).equal_to(call.caller()));
  }

  static varve::Result<void> check_name(const std::string& submitter, Operation::Reader operation) {
    const auto name = varve::reader_of(submitter);
    const auto is_own = [name](Job::Reader job) { return job.getUser() == name; };
    if (submitter.starts_with("worker")) {
      if (operation.isRegister() && operation.getRegister().getName() == name) return {};
      if (operation.isFinish() && operation.getFinish().getWorker() == name) return {};
    } else if (operation.isSubmitGang()) {
      bool all_are_own = true;
      for (const Job::Reader job : operation.getSubmitGang()) all_are_own &= is_own(job);
      if (all_are_own) return {};
    } else if (operation.isSubmit() && is_own(operation.getSubmit())) {
      return {};
    }
    return varve::fail(varve::ErrorCode::kPermission, "workers and users act only as themselves");
  }

  // A worker that registers again has lost its processes.
  varve::Reply enrol(Worker::Reader worker) {
    lose(varve::string_of(worker.getName()));
    workers.put(worker);
    leases.set_lease(worker.getName(),
                     std::chrono::milliseconds(std::max(worker.getLeaseMs(), 1U)));
    place_queued();
    return {};
  }

  void lose(const std::string& worker) {
    if (!workers.erase(worker)) return;
    for (const Job::Reader job : by_worker.equal_to(worker))
      jobs.put(job, [](Job::Builder lost) { lost.setState(State::QUEUED); });
    place_queued();
  }

  std::uint64_t submit(Job::Reader wanted) {
    const std::uint64_t id = counters.get().getLastJob() + 1;
    counters.change([id](Counters::Builder next) { next.setLastJob(id); });
    jobs.put(wanted, [&](Job::Builder job) {
      job.setId(id);
      job.setState(State::QUEUED);
      job.setSubmittedUs(transaction_time(*this).time_since_epoch().count());
    });
    for (const Job::Reader job : jobs.equal_to(id)) place(job);
    return id;
  }

  varve::Reply submit_gang(capnp::List<Job>::Reader gang) {
    std::string ids;
    for (const Job::Reader wanted : gang) {
      const std::uint64_t id = submit(wanted);
      if (jobs.find(id)->getState() != State::RUNNING) throw varve::Rollback({.code = kNoRoom});
      ids.append(ids.empty() ? "" : " ") += std::to_string(id);
    }
    return {.data = ids};
  }

  varve::Reply finish(Job::Reader report) {
    const auto job = jobs.find(report.getId());
    if (!job || worker_if_running(*job) != report.getWorker() ||
        job->getAttempt() != report.getAttempt())
      return {.code = kUnknown};
    workers.change(job->getWorker(), [&](Worker::Builder worker) {
      worker.setCores(worker.getCores() + job->getCores());
      worker.setMemoryMib(worker.getMemoryMib() + job->getMemoryMib());
    });
    jobs.put(*job, [&](Job::Builder done) {
      done.setState(State::FINISHED);
      done.setExitStatus(report.getExitStatus());
    });
    cleanups.set_at(std::to_string(job->getId()), transaction_time(*this) + std::chrono::hours(1));
    place_queued();
    return {};
  }

  // apply() must be quick: only the oldest jobs get a try, and none that is like a failed one.
  void place_queued() {
    std::optional<Job::Reader> failed;
    for (const Job::Reader job : by_state.equal_to(State::QUEUED).first(1000)) {
      if ((failed && covers(job, *failed)) || place(job)) continue;
      if (version() > 1 && by_room.all().after({{1, 0}, ""}).empty()) return;  // no core is free
      failed = job;
    }
  }

  static bool covers(auto room, Job::Reader job) {
    return room.getCores() >= job.getCores() && room.getMemoryMib() >= job.getMemoryMib();
  }

  // The fullest worker with room. It takes one look for each number of free cores.
  std::optional<Worker::Reader> worker_for(Job::Reader job, std::uint32_t cores) const {
    if (version() == 1)  // old logs must replay as they were written
      for (const Worker::Reader worker : workers)
        if (covers(worker, job)) return worker;
    for (const Worker::Reader worker : by_room.all().after({{cores, job.getMemoryMib()}, ""}))
      return covers(worker, job) ? worker : worker_for(job, worker.getCores());
    return std::nullopt;
  }

  bool place(Job::Reader job) {
    const auto worker = worker_for(job, job.getCores());
    if (!worker) return false;
    workers.put(*worker, [&](Worker::Builder rest) {
      rest.setCores(worker->getCores() - job.getCores());
      rest.setMemoryMib(worker->getMemoryMib() - job.getMemoryMib());
    });
    jobs.put(job, [&](Job::Builder placed) {
      placed.setState(State::RUNNING);
      placed.setWorker(worker->getName());
      placed.setAttempt(job.getAttempt() + 1);
    });
    return true;
  }
};

}  // namespace manager
