// One replica of the ledger, in either version.   ledger JOURNAL DIRECTORY NAME [ARBITER]
// It takes transactions from `varve submit` on this machine.
#include <chrono>
#include <filesystem>
#include <iostream>
#include <string>

#include "varve/service.h"

#include LEDGER_HEADER

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 4 && argc != 5)
    return std::cerr << "usage: ledger JOURNAL DIRECTORY NAME [ARBITER]\n", 2;
  varve::Options options;
  options.journal = argv[1];
  options.image_directory = std::filesystem::absolute(argv[2]);
  options.checkpoint_log_bytes = 16 << 20;  // the state is small, so an image is cheap
  if (argc == 5) options.arbiter = argv[4];
  options.log = [](varve::LogLevel level, std::string_view line) {
    if (level >= varve::LogLevel::kWarning) std::cerr << "ledger: " + std::string(line) + "\n";
  };
  varve::ReplicaOptions roles;
  roles.name = argv[3];
  roles.listen = "127.0.0.1:0";
  roles.start_patience = std::chrono::seconds(30);

  Ledger ledger;
  const auto announce = [](varve::Service&, const std::stop_token&) {
    std::cout << "started" << std::endl;
  };
  const auto ended =
      varve::Service::run_as_main({.engine = options, .replica = roles}, ledger, announce);
  if (!ended) return std::cerr << "ledger: " << ended.error().text() << "\n", 1;
}
