// Looks into the past of a scheduler:
//   scheduler-history explain waiting/4,running/4,results/4 /var/lib/scheduler
//   scheduler-history replay --to 2026-03-01T08:00 /var/lib/scheduler
//   scheduler-history serve /var/lib/scheduler
#include "varve/history.h"

#include "scheduler.h"

int main(int argc, char** argv) {
  scheduler::Scheduler state;
  return varve::history_main(argc, argv, state);
}
