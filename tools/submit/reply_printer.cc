#include "tools/submit/reply_printer.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "library/json/reply_json.h"
#include "tools/console/exit_status.h"
#include "tools/view/wait_notice.h"

namespace varve {
namespace {

// More requests wait in the input. A larger one goes alone.
constexpr std::size_t kRequestsAheadMax = 128;
constexpr std::size_t kRequestBytesAheadMax = std::size_t{32} << 20;

}  // namespace

Result<void> ReplyPrinter::use_schema(const SchemaInfo& schema) {
  if (schema.answer_type == 0) return ok();
  ASSIGN_OR_RETURN(schema_, CompiledSchema::load(as_bytes(schema.compiled)));
  ASSIGN_OR_RETURN(const capnp::StructSchema type, schema_->struct_type(schema.answer_type));
  answers_.emplace(RecordPrinter::of_answers(type));
  return ok();
}

bool ReplyPrinter::print_fields(const Reply& reply, JsonWriter& json) const {
  return answers_ && write_reply_fields(*answers_, reply, json);
}

bool ReplyPrinter::send(const TypedRequest& request, const Send& send) {
  Lock lock(mutex_);
  wait_for_replies(lock, [&] {
    return awaited_.empty() || (awaited_.size() < kRequestsAheadMax &&
                                awaited_bytes_ + request.bytes.size() <= kRequestBytesAheadMax);
  });
  if (stopped_ || out_.closed()) return false;
  awaited_.push_back({request.place, request.bytes.size(), std::nullopt});
  awaited_bytes_ += request.bytes.size();
  send(as_bytes(request.bytes), [this, awaited = &awaited_.back()](Result<Answer> result) {
    take(*awaited, std::move(result));
  });
  return true;
}

void ReplyPrinter::take(Awaited& awaited, Result<Answer> result) {
  const Lock lock(mutex_);
  CHECK(!awaited.result, awaited.place);
  if (!result) {
    const ErrorCode code = result.error().code();
    stopped_ = stopped_ || (code != ErrorCode::kRefused && code != ErrorCode::kTooLarge);
  }
  awaited.result = std::move(result);
  for (; !awaited_.empty() && awaited_.front().result; awaited_.pop_front()) {
    print(awaited_.front().place, *awaited_.front().result);
    awaited_bytes_ -= awaited_.front().bytes;
  }
  if (awaited_.empty()) out_.flush();
  changed_.notify_all();
}

void ReplyPrinter::follow(Client& client, const TypedRequest& request, SeenAnswer seen) {
  bool has_answer = false;
  const QueryWatch watch = client.watch_query(
      as_bytes(request.bytes),
      [&](const Result<Answer>& answer) {
        const Lock lock(mutex_);
        if (!answer && has_answer && answer.error().code() == ErrorCode::kBusy)
          return say(answer.error().within("still watching").text());
        has_answer = true;
        print(request.place, answer);
        out_.flush();
        changed_.notify_all();
      },
      seen);
  Lock lock(mutex_);
  changed_.wait(lock, [this] { return failed_ || out_.closed(); });
}

void ReplyPrinter::fail_behind(const Error& why) {
  const Lock lock = wait_for_all();
  print("", fail(why));
}

void ReplyPrinter::say(std::string_view line) {
  const Lock lock(mutex_);
  out_.flush();
  problems_.write(fmt::format("varve: {}\n", escaped(line)));
  problems_.flush();
}

int ReplyPrinter::finish() {
  const Lock lock = wait_for_all();
  const Result<void> printed = out_.finish();
  if (!printed) say(printed.error().text());
  return failed_ || !printed || out_.closed() ? kExitFailed : kExitFine;
}

void ReplyPrinter::wait_for_replies(Lock& lock, const std::function<bool()>& is_done) {
  for (std::chrono::seconds silent = kFirstWaitNotice; !is_done(); silent *= 2) {
    const std::size_t awaited = awaited_.size();
    if (changed_.wait_for(lock, silent, [&] { return awaited_.size() != awaited; }))
      silent = kFirstWaitNotice / 2;
    else
      say("note: still waiting for a reply");
  }
}

ReplyPrinter::Lock ReplyPrinter::wait_for_all() {
  Lock lock(mutex_);
  wait_for_replies(lock, [this] { return awaited_.empty(); });
  return lock;
}

void ReplyPrinter::print(const std::string& place, const Result<Answer>& done) {
  if (json_) print_json(done);
  if (!done) {
    failed_ = true;
    say(place.empty() ? done.error().text() : done.error().within(place).text());
  } else if (!json_) {
    const Reply& reply = done->reply;
    JsonWriter fields;
    const std::string data = print_fields(reply, fields) ? fields.whole() : escaped(reply.data);
    out_.write(fmt::format("txid {} code {}{}{}\n", done->txid.value, reply.code,
                           data.empty() ? "" : " ", data));
  }
}

void ReplyPrinter::print_json(const Result<Answer>& done) {
  JsonWriter json(out_);
  json.begin_object();
  if (done) {
    json.field("txid", done->txid.value);
    json.field("code", done->reply.code);
    write_reply_data(done->reply, json);
    if (JsonWriter fields; print_fields(done->reply, fields)) json.key("answer"), json.copy(fields);
  } else {
    json.field("error", to_string(done.error().code()));
    json.field("text", done.error().text());
  }
  json.end_object();
  json.end_line();
}

}  // namespace varve
