// Reads a client's options from a profile, and opens a Client with them.
#include <filesystem>
#include <utility>

#include "base/os_error.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "library/config/profile.h"
#include "varve/client.h"

namespace varve {

Result<ClientOptions> ClientOptions::read(const std::string& profile) {
  // The path is made absolute because the certificates are reloaded later, when the process may
  // have changed its working directory.
  std::error_code failed;
  const std::filesystem::path path = std::filesystem::absolute(profile, failed);
  if (failed) return fail(os_error(failed.value(), "finding the profile " + escaped(profile)));
  ASSIGN_OR_RETURN(Profile found, read_profile(path));
  ClientOptions options;
  options.journal = std::move(found.journal);
  options.tls = std::move(found.tls);
  return options;
}

Result<std::unique_ptr<Client>> Client::from_profile(const std::string& profile) {
  ASSIGN_OR_RETURN(ClientOptions options, ClientOptions::read(profile));
  auto client = open(std::move(options));
  if (!client) return fail(client.error().within("the profile " + escaped(profile)));
  return client;
}

}  // namespace varve
