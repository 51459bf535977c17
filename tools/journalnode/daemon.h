// The life of a journalnode process.
#pragma once

#include <string>
#include <vector>

#include "base/tls/certificates.h"
#include "library/config/all_options.h"
#include "tools/journalnode/command_line.h"
#include "varve/error.h"

namespace varve {

// With the names under which the peers connect, as far as the configuration tells them.
CertificateUse use_of_certificate(const AllOptions& config);

// Checks that the files which the configuration names can be used. Changes nothing.
// Returns warnings.
Result<std::vector<std::string>> check_files(const AllOptions& config);

// Serves until SIGTERM or SIGINT, and returns the exit status. It follows the lists of names in the
// configuration file.
// Precondition: the process has no other thread yet.
int run_daemon(const Invocation& invocation, const std::string& version);

}  // namespace varve
