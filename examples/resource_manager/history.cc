// `varve explain`, `replay`, `report` and `serve` with the scheduler's state:
//   manager-history explain jobs/7,workers_timers/worker1 --profile cluster/profile.toml
#include "varve/history.h"

#include "manager.h"

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  manager::Manager state;
  return varve::history_main(argc, argv, state);
}
