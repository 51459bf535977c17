// Who owns a new file or directory. Only their owner can open Varve's files. So whatever root
// creates among the files of another user must go to that user, or one command under sudo would
// lock a server out of its own journal.
//
// The owner of the directory is that user, unless a group or everybody may write there, as on a
// volume of Kubernetes. Then the owner of Varve's files in the directory or in its parent counts.
//
// Errors: a root that may not open the files of others keeps the file, so that its own server
//         starts. kPermission: root may not give the file away, and the caller must remove it.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

// Does nothing unless this process is root. `name` is that of `created` in `directory`.
Result<void> inherit_owner(int created, int directory, const std::string& name);

// The same for the file or directory that this process has just created at `path`.
Result<void> inherit_owner_at(const std::string& path);

// A new journal on a volume of a group has no file that tells its user. kRefused: this process is
// root, and would create such a journal at `path`.
Result<void> check_owner_is_known(const std::string& path);

}  // namespace varve
