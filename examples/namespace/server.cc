// One replica of the namespace.   namespace-server CONFIGURATION
#include <iostream>

#include "namespace.h"
#include "varve/service.h"

int main(int argc, char** argv) {
  if (argc != 2) return std::cerr << "usage: " << argv[0] << " CONFIGURATION\n", 2;
  Namespace state;
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) return std::cerr << ended.error().text() << "\n", 1;
}
