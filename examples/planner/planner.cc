// A leader's pass plans on a view, and apply() checks the plan again. Here a user cancels a task
// while the leader plans it.
#include <chrono>
#include <functional>
#include <iostream>
#include <string>
#include <thread>

#include "planner.capnp.h"
#include "varve/record_state.h"
#include "varve/replica.h"

namespace {

using namespace std::chrono_literals;

struct Tasks : varve::RecordState<Change> {
  static constexpr int kOutdated = 1;
  varve::RecordMap<Task, &Task::Reader::getId> waiting{*this, "waiting"};
  varve::RecordMap<Task, &Task::Reader::getId> running{*this, "running"};

  varve::Reply apply(varve::TxId /*txid*/, Change::Reader change) override {
    if (change.isAdd()) waiting.put({}, [&](Task::Builder task) { task.setId(change.getAdd()); });
    if (change.isCancel()) waiting.erase(change.getCancel());
    if (!change.isPlace()) return {};
    if (!waiting.erase(change.getPlace().getId())) return {.code = kOutdated};
    running.put(change.getPlace());
    return {};
  }
};

// It returns when the term is over.
void plan_tasks(const Tasks& state, const varve::Reign& reign,
                const std::function<varve::MessageBytes(Task::Reader)>& plan) {
  while (const auto view = reign.view()) {
    for (const Task::Reader task : state.waiting.in(*view->state()))
      if (!reign.submit(plan(task).bytes()).get()) break;
    std::this_thread::sleep_for(100ms);
  }
}

void submit(const varve::Reign& reign, const std::function<void(Change::Builder)>& fill) {
  reign.submit(varve::make_message<Change>(fill).bytes()).get().value();
}

}  // namespace

int main() {  // NOLINT(bugprone-exception-escape)
  Tasks state;
  varve::ReplicaOptions roles;
  roles.active = [&state](const varve::Reign& reign) {
    for (const unsigned id : {1U, 2U}) submit(reign, [id](auto change) { change.setAdd(id); });
    plan_tasks(state, reign, [&](Task::Reader task) {
      if (task.getId() == 1) submit(reign, [](auto change) { change.setCancel(1); });
      return varve::make_message<Change>([&](Change::Builder change) {
        change.setPlace(task);
        change.getPlace().setWorker("w1");
      });
    });
  };
  const auto replica = varve::Replica::start({.journal = "memory:tasks"}, roles, state).value();
  replica->lead().value();
  std::size_t running = 0;
  for (; running == 0; std::this_thread::sleep_for(10ms))
    replica->inspect([&] { running = state.running.contains(2) ? state.running.size() : 0; });
  std::cout << running << " of 2 tasks runs\n";
  return running == 1 ? 0 : 1;
}
