// The example's server. Only the job that wants 50 cores differs: its apply() sleeps for 50 ms.
#include <iostream>
#include <thread>

#include "examples/resource_manager/manager.h"
#include "varve/service.h"

namespace {

struct SleepyManager : manager::Manager {
  varve::Reply apply(varve::TxId txid, manager::Operation::Reader operation) override {
    if (!operation.isSubmit() || operation.getSubmit().getCores() != 50)
      return Manager::apply(txid, operation);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    return {};
  }
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 2) return std::cerr << "usage: fleet_manager CONFIGURATION\n", 2;
  SleepyManager state;
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) return std::cerr << ended.error().text() << "\n", 1;
}
