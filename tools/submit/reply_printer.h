// Prints one line for each request, in the order of the requests. It bounds those without a line.
//
// Threads: any.
#pragma once

#include <unistd.h>

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "tools/submit/request_reader.h"
#include "varve/client.h"

namespace varve {

class ReplyPrinter {
 public:
  // Sends a request without waiting. The completion is called once, in any order.
  using Send = std::function<void(Bytes, QueryCompletion)>;

  explicit ReplyPrinter(bool json) : json_(json) {}

  // Before the first request. Data that is a record of its answer_type is printed by its fields.
  Result<void> use_schema(const SchemaInfo& schema);

  // Waits for room. False: an earlier request has failed, and this one must not follow it. The lock
  // is held during `send`, so a client still refuses it when that failure is being told just now.
  bool send(const TypedRequest& request, const Send& send);
  // Prints the answers of a watch, until it fails or nobody reads them.
  void follow(Client& client, const TypedRequest& request, SeenAnswer seen);
  // Prints it behind all replies.
  void fail_behind(const Error& why);
  void say(std::string_view line);
  // Waits for all replies, and returns the exit status.
  int finish();

 private:
  using Lock = std::unique_lock<std::recursive_mutex>;
  struct Awaited {
    std::string place;
    std::size_t bytes = 0;
    std::optional<Result<Answer>> result;
  };

  void take(Awaited& awaited, Result<Answer> result);
  void wait_for_replies(Lock& lock, const std::function<bool()>& is_done);
  Lock wait_for_all();
  void print(const std::string& place, const Result<Answer>& done);
  void print_json(const Result<Answer>& done);
  // False: the data is no such record, and nothing is written.
  bool print_fields(const Reply& reply, JsonWriter& json) const;

  const bool json_;
  std::unique_ptr<CompiledSchema> schema_;
  std::optional<RecordPrinter> answers_;
  std::recursive_mutex mutex_;  // of all below; a completion may come during `send`
  std::condition_variable_any changed_;
  StandardOutput out_{STDOUT_FILENO};
  StandardOutput problems_{STDERR_FILENO};
  std::deque<Awaited> awaited_;  // its elements do not move
  std::size_t awaited_bytes_ = 0;
  bool failed_ = false;
  bool stopped_ = false;
};

}  // namespace varve
