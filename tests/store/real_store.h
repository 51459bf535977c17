// The real store that the program with_store has started for this run of tests.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <random>
#include <string>

namespace varve {

// A new, empty place on that store. Empty: the tests do not run under with_store.
inline std::string new_real_store_address() {
  const char* given = std::getenv("VARVE_TEST_STORE");
  if (given == nullptr) return "";
  std::string address = given;
  return address.insert(std::min(address.find('?'), address.size()),
                        "-" + std::to_string(std::random_device()()));
}

}  // namespace varve
