// The ChangeReader of C++, Java and `varve state follow`. It always has one question in flight, so
// a replica makes the next batch while the user applies the last one.
//
// Threads: one at a time.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <string>

#include "library/wire/state_wire.h"
#include "varve/changes.h"

namespace varve {

class ChangeStream final : public ChangeReader {
 public:
  // As ChangeReader::open().
  static Result<std::unique_ptr<ChangeStream>> start(ClientOptions client,
                                                     ChangeReaderOptions options);
  // Use start().
  ChangeStream(ClientOptions client, ChangeReaderOptions options);

  Result<ChangeBatch> next(std::chrono::milliseconds within) override;
  // The same batch, as state_wire encodes it.
  Result<std::string> next_encoded(std::chrono::milliseconds within);

 private:
  Result<void> ask();

  const ClientOptions options_;
  state_wire::Question question_;  // its token is the cursor; empty: start over
  ChangeBatch last_;               // the head of the last batch
  std::unique_ptr<Client> client_;
  std::future<Result<Answer>> answer_;  // not valid: no question is in flight
};

}  // namespace varve
