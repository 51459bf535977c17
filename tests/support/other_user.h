// While this object lives, the new sockets of this thread belong to another user. A thread that is
// started meanwhile keeps that user.
#pragma once

#include <sys/fsuid.h>
#include <sys/types.h>

namespace varve {

class OtherUser {
 public:
  static constexpr uid_t kUid = 65534;

  OtherUser() = default;
  ~OtherUser() { ::setfsuid(before_); }
  OtherUser(const OtherUser&) = delete;
  OtherUser& operator=(const OtherUser&) = delete;
  OtherUser(OtherUser&&) = delete;
  OtherUser& operator=(OtherUser&&) = delete;

  // Only root may change its user. The call always returns the user that it has found.
  bool is_in_effect() const {
    return before_ != kUid && static_cast<uid_t>(::setfsuid(kUid)) == kUid;
  }

 private:
  const uid_t before_ = static_cast<uid_t>(::setfsuid(kUid));
};

}  // namespace varve
