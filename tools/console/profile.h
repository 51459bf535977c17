// What a command takes when its line does not name the journal or the TLS files.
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

// A TOML file. The relative paths of TLS files begin at its directory.
// Errors: kInvalidArgument; the text names the file and the line.
Result<Profile> read_profile(const std::string& path);

// VARVE_JOURNAL and VARVE_TLS_*, and for each of them that is empty the file VARVE_PROFILE.
Result<Profile> profile_of_environment();

}  // namespace varve
