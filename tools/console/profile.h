// What a command takes when its line does not name the journal or the TLS files.
#pragma once

#include "library/config/profile.h"
#include "varve/error.h"

namespace varve {

// VARVE_JOURNAL and VARVE_TLS_*, and for each of them that is empty the file VARVE_PROFILE.
Result<Profile> profile_of_environment();

}  // namespace varve
