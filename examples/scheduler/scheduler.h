// What the scheduler remembers, and what each operation changes.
#include "scheduler.capnp.h"
#include "varve/record_state.h"

namespace scheduler {

class Scheduler : public varve::RecordState<Operation> {
 public:
  varve::RecordMap<Worker, &Worker::Reader::getName> workers{*this, "workers"};
  varve::RecordMap<Job, &Job::Reader::getId> waiting{*this, "waiting"};
  varve::RecordMap<Run, &Run::Reader::getJob> running{*this, "running"};
  varve::RecordMap<Result, &Result::Reader::getJob> results{*this, "results"};

  // Replies with the job's number, of a worker with 1. 0: there was nothing to do.
  varve::Reply apply(varve::TxId txid, Operation::Reader operation) override {
    switch (operation.which()) {
      case Operation::ADD_WORKER:
        workers.put(operation.getAddWorker());
        return {.code = 1};
      case Operation::REMOVE_WORKER:
        return {.code = workers.erase(operation.getRemoveWorker())};
      case Operation::SUBMIT_JOB:
        waiting.put(operation.getSubmitJob(), [&](auto job) { job.setId(txid.value); });
        return {.code = txid.value};
      case Operation::CANCEL_JOB:
        return {.code = waiting.erase(operation.getCancelJob()) ? operation.getCancelJob() : 0};
      case Operation::START_JOB:
        return start(operation.getStartJob());
      case Operation::FINISH_JOB:
        return finish(operation.getFinishJob());
    }
    return {};
  }

 private:
  // Gives the job that has waited longest to the worker.
  varve::Reply start(capnp::Text::Reader worker) {
    if (!workers.contains(worker) || waiting.empty()) return {};
    const Job::Reader job = *waiting.begin();
    const varve::Reply reply{.code = job.getId(), .data = varve::string_of(job.getCommand())};
    running.put({}, [&](auto run) { run.setJob(job.getId()), run.setWorker(worker); });
    waiting.erase(reply.code);
    return reply;
  }

  varve::Reply finish(Result::Reader result) {
    const auto run = running.find(result.getJob());
    if (!run) return {};
    workers.change(run->getWorker(), [](auto worker) { worker.setDone(worker.getDone() + 1); });
    results.put(result);
    running.erase(result.getJob());
    return {.code = result.getJob()};
  }
};

}  // namespace scheduler
