#include "library/state/submit/user_completion.h"

#include <fmt/format.h>

#include <exception>

#include "base/check.h"

namespace varve {

void UserCompletion::threw(TxId txid) {
  std::string what;
  try {
    throw;
  } catch (const std::exception& error) {
    what = error.what();
  } catch (...) {
    what = "an exception that is no std::exception";
  }
  const std::string whose =
      txid.value == 0 ? "a transaction that failed" : fmt::format("txid {}", txid.value);
  check_failed(
      __FILE__, __LINE__, "completions do not throw",
      fmt::format(" the completion that Engine::submit() was given for {} threw: {}", whose, what));
}

}  // namespace varve
