// A profile: the address of a journal and the TLS files of one user, for commands and clients.
#pragma once

#include <string>

#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

// An empty text: it is not set.
struct Profile {
  std::string journal;
  TlsFiles tls;
};

// A TOML file of at most 64 KiB. The relative paths of TLS files begin at its directory.
// Errors: kInvalidArgument names the file and the line; kIo: it cannot be read.
Result<Profile> read_profile(const std::string& path);

}  // namespace varve
