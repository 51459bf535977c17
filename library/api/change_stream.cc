#include "library/api/change_stream.h"

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "library/state_reads/change_cursor.h"

namespace varve {

Result<std::unique_ptr<ChangeReader>> ChangeReader::open(ClientOptions client,
                                                         ChangeReaderOptions options) {
  return ChangeStream::start(std::move(client), std::move(options));
}

Result<std::unique_ptr<ChangeStream>> ChangeStream::start(ClientOptions client,
                                                          ChangeReaderOptions options) {
  auto stream = std::make_unique<ChangeStream>(std::move(client), std::move(options));
  TRY(stream->ask());
  return stream;
}

ChangeStream::ChangeStream(ClientOptions client, ChangeReaderOptions options)
    : options_(std::move(client)),
      question_{.kind = state_wire::Question::Kind::kChanges,
                .form = options.form,
                .maps = std::move(options.maps),
                .token = options.cursor,
                // A replica that is cut off says so only after this wait.
                .wait = std::min<std::chrono::milliseconds>(std::chrono::seconds(2),
                                                            options_.patience / 4)},
      last_{.cursor = std::move(options.cursor)} {
  if (const Result<ChangeCursor> at = ChangeCursor::of_text(last_.cursor))
    last_.txid = at->txid, last_.is_exact = !at->copy;
}

Result<void> ChangeStream::ask() {
  if (client_ == nullptr) {
    ASSIGN_OR_RETURN(client_, Client::open(options_));
  }
  const auto promise = std::make_shared<std::promise<Result<Answer>>>();
  answer_ = promise->get_future();
  // The replica chooses the view. With AtLeast the client prefers a standby.
  read_state_at(*client_, as_bytes(state_wire::encode(question_)), AtLeast{},
                [promise](Result<Answer> answer) { promise->set_value(std::move(answer)); });
  return ok();
}

Result<std::string> ChangeStream::next_encoded(std::chrono::milliseconds within) {
  const auto until = std::chrono::steady_clock::now() +
                     std::min<std::chrono::milliseconds>(within, std::chrono::years(1));
  while (true) {
    if (!answer_.valid()) TRY(ask());
    if (answer_.wait_until(until) != std::future_status::ready) break;
    Result<Answer> answer = answer_.get();
    if (answer) {
      FieldReader in(answer->reply.data);
      last_ = state_wire::read_head(in);
      last_.starts_over = false;
      question_.token = last_.cursor;
      TRY(ask());
      return std::move(answer->reply.data);
    }
    if (answer.error().code() == ErrorCode::kForeign) {
      client_ = nullptr;  // a client keeps to its journal, and a restore makes another (U8)
    } else if (answer.error().code() == ErrorCode::kExpired) {
      if (options_.log)
        options_.log(LogLevel::kWarning, answer.error().within("starting over").text());
      question_.token.clear();
    } else {
      return fail(answer.error());
    }
  }
  FieldWriter out;
  state_wire::write_head(out, last_);
  return out.take();
}

Result<ChangeBatch> ChangeStream::next(std::chrono::milliseconds within) {
  return next_encoded(within).and_then(state_wire::decode_changes);
}

}  // namespace varve
