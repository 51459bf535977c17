#include "tools/console/profile.h"

#include <cstdlib>
#include <string>

#include "base/result.h"

namespace varve {
namespace {

void take_variable(const char* name, std::string& field) {
  const char* value = std::getenv(name);
  if (value != nullptr && *value != '\0') field = value;
}

}  // namespace

Result<Profile> profile_of_environment() {
  Profile profile;
  std::string path;
  take_variable("VARVE_PROFILE", path);
  if (!path.empty()) {
    ASSIGN_OR_RETURN(profile, read_profile(path));
  }
  take_variable("VARVE_JOURNAL", profile.journal);
  take_variable("VARVE_TLS_CERTIFICATE", profile.tls.certificate);
  take_variable("VARVE_TLS_KEY", profile.tls.key);
  take_variable("VARVE_TLS_AUTHORITIES", profile.tls.authorities);
  return profile;
}

}  // namespace varve
