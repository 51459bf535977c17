// Who owns a new file or directory. Only their owner can open Varve's files. So whatever root
// creates in the directory of another user must go to that user, or one command under sudo would
// lock a server out of its own journal.
//
// Errors: none. A root that may not change owners, or may not open the files of others, keeps the
//         file, so that its own server starts.
#pragma once

#include <string>

namespace varve {

// Gives `created` the owner and the group of `directory`, if this process is root and the directory
// belongs to another user. A directory that everybody may write, such as /tmp, passes nothing on.
void inherit_owner(int created, int directory);

// The same for the file or directory that this process has just created at `path`.
void inherit_owner_at(const std::string& path);

}  // namespace varve
