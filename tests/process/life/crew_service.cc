// The program of remedies.py: tests/library/crew.h, with a transaction that throws and one that
// hangs.
//   crew_service CONFIGURATION
#include <chrono>
#include <iostream>
#include <stdexcept>
#include <thread>

#include "tests/library/crew.h"
#include "varve/service.h"

namespace {

class CarelessCrew final : public varve::crew::Crew {
 public:
  varve::Reply apply(varve::TxId txid, varve::crew::Request::Reader order) override {
    if (order.getVerb() == "throw") poison.strike("thrown on request");
    if (order.getVerb() == "hang") std::this_thread::sleep_for(std::chrono::hours(1));
    if (order.getVerb() == "deadlines")
      for (const char* key : {"before", "poison", "rest"}) timers.set_at(key, varve::WallTime());
    return Crew::apply(txid, order);
  }
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  CarelessCrew crew;
  const varve::Result<void> ended = varve::Service::run_as_main(argc == 2 ? argv[1] : "", crew);
  if (!ended) std::cerr << "crew_service: " + ended.error().text() + "\n";
  return ended ? 0 : 1;
}
