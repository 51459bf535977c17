// The scheduler's own test. It needs no cluster, and does not sleep.
#include <iostream>

#include "manager.h"
#include "varve/state_check.h"
#include "varve/watch.h"

using namespace manager;
using namespace std::chrono_literals;

int main() {  // NOLINT(bugprone-exception-escape): it ends the program
  const auto enrol = varve::make_message<Operation>([](Operation::Builder operation) {
    operation.initRegister().setName("worker1");
    operation.getRegister().setCores(1);
  });
  const auto submit =
      varve::make_message<Operation>([](auto operation) { operation.initSubmit(); });
  const auto gang =  // of two jobs, for the worker's one core
      varve::make_message<Operation>([](auto operation) { operation.initSubmitGang(2); });
  const auto finish = varve::make_message<Operation>([](Operation::Builder operation) {
    operation.initFinish().setId(1);
    operation.getFinish().setWorker("worker1");
    operation.getFinish().setAttempt(1);
  });
  const auto question = varve::make_message<Question>([](auto ask) { ask.setJob(2); });
  if (const auto checked =
          varve::check_state_machine<Manager>({enrol, gang, submit, submit, finish}, {question});
      !checked)
    return std::cerr << checked.error().text() << "\n", 1;

  Manager state;
  const auto replica = varve::Replica::start({.journal = "memory:test"}, {}, state).value();
  replica->lead().value();
  replica->submit(enrol).get().value();
  if (replica->submit(gang).get().value().reply.code != kNoRoom) return 1;
  for (const auto* operation : {&submit, &submit, &finish})
    replica->submit(*operation).get().value();

  std::promise<void> requeued;
  const varve::QueryWatch watch = replica->watch_query(question, [&](const auto& answer) {
    const auto page = varve::answer_as<Page>(answer);
    if (page && page->root().getJobs()[0].getState() == State::QUEUED) requeued.set_value();
  });
  if (!replica->advance_test_clock(11s)) return 1;  // the worker's lease ends
  requeued.get_future().wait();
  if (!replica->advance_test_clock(1h)) return 1;  // the finished job goes

  bool is_gone = false;
  replica->inspect([&] { is_gone = state.workers.empty() && state.jobs.size() == 1; });
  return is_gone ? 0 : 1;
}
