// The failure of work that is tried again and again. It tells a new cause from one that was logged.
//
// Threads:   one at a time.
// Invariant: text() is empty exactly when nothing has failed since the last success.
#pragma once

#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

class RecurringFailure {
 public:
  // True: this cause is new since the last success. Numbers and random names make no new cause.
  bool note(const Error& error);
  // After a success. True: the work had been failing.
  bool clear();

  const std::string& text() const { return text_; }  // of the last failure

 private:
  std::string text_;
  std::vector<std::string> causes_;  // the newest ones
};

}  // namespace varve
