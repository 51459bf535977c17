// The checks that options of clients, replicas and nodes share. Each fails with kInvalidArgument,
// and names `option` in the error.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

// All three files are named, or none.
Result<void> check_tls(const char* option, const TlsFiles& files);
// 1 ms to 24 h.
Result<void> check_timeout(const char* option, std::chrono::milliseconds patience);
// Each address is host:port.
Result<void> check_addresses(const char* option, const std::vector<std::string>& addresses);

}  // namespace varve
