// The login for ZooKeeper, from VARVE_ZK_AUTH or from the file that VARVE_ZK_AUTH_FILE names.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

struct ZkLogin {
  std::string digest;   // USER:PASSWORD; empty: none is set
  std::string problem;  // empty: none
  std::string advice;   // for an error that says that the login lacks a right
};

// Errors: kPermission. No text holds any part of the file.
Result<ZkLogin> read_zk_login();

}  // namespace varve
