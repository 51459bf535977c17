// One of the scheduler's servers. `varve cluster init` writes its file.
#include <iostream>

#include "manager.h"
#include "varve/service.h"

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 2) return std::cerr << "usage: manager CONFIGURATION\n", 2;
  manager::Manager state;
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) return std::cerr << "manager: " << ended.error().text() << "\n", 1;
}
