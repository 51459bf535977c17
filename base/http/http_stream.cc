#include "base/http/http_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <utility>

#include "base/http/head_rules.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "base/text_parts.h"

namespace varve {
namespace {

constexpr std::size_t kHttpHeadBytesMax = 128U << 10;
constexpr std::size_t kHttpLineBytesMax = 4096;  // of a chunk's size, or of a trailer
constexpr std::size_t kHttpReadBytesMax = 2048;
constexpr std::size_t kHttpTrailersMax = 100;
// Many clients read a refusal only after they have sent their whole body.
constexpr std::size_t kHttpDroppedBytesMax = 16 * kHttpBodyBytesMax;
constexpr std::string_view kHttpContinue = "HTTP/1.1 100 Continue\r\n\r\n";

std::unexpected<Error> bad_message(std::string text) {
  return fail(ErrorCode::kInvalidArgument, std::move(text));
}

std::unexpected<Error> body_is_too_large() {
  return fail(ErrorCode::kTooLarge,
              fmt::format("body: expected at most {} bytes", kHttpBodyBytesMax));
}

bool has_option(std::string options, std::string_view wanted) {
  for (char& c : options) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return options.contains(wanted);
}

std::string_view reason_phrase(unsigned status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 503:
      return "Service Unavailable";
    default:
      return "Error";
  }
}

struct HttpHeaderNames {
  kj::HttpHeaderTable::Builder builder;
  kj::HttpHeaderId client = builder.add("Varve-Client");
  kj::HttpHeaderId number = builder.add("Varve-Number");
  kj::HttpHeaderId since = builder.add("Varve-Since");
  kj::HttpHeaderId heartbeats = builder.add("Varve-Heartbeats");
  kj::HttpHeaderId key = builder.add("Idempotency-Key");
  kj::HttpHeaderId journal = builder.add("Varve-Journal");
  kj::HttpHeaderId lineage = builder.add("Varve-Lineage");
  kj::HttpHeaderId user = builder.add("Varve-User");
  kj::HttpHeaderId origin = builder.add("Origin");
  kj::HttpHeaderId encoding = builder.add("Content-Encoding");
  kj::HttpHeaderId expect = builder.add("Expect");
  kj::Own<kj::HttpHeaderTable> table = builder.build();
};

void take_target(std::string_view target, HttpHead& head) {
  const std::size_t mark = target.find('?');
  if (mark != std::string_view::npos) head.parameters = target.substr(mark + 1);
  target = target.substr(0, mark);
  if (const std::size_t host = target.find("://"); host < target.find('/'))
    target.remove_prefix(std::min(target.size(), target.find('/', host + 3)));
  head.path = target;
}

// A proxy or a client's library may have joined a doubled header into one line (RFC 9110, 5.3).
bool is_joined_repeat(std::string_view value) {
  constexpr std::string_view kJoint = ", ";
  const std::size_t joint = value.find(kJoint);
  return joint != std::string_view::npos &&
         value.substr(0, joint) == value.substr(value.rfind(kJoint) + kJoint.size());
}

// `text` ends with the line end of the last header. KJ writes into it.
Result<HttpHead> parse_http_head(kj::ArrayPtr<char> text) {
  static const auto& names = *new HttpHeaderNames();  // a Service may outlive main()
  const std::string_view all(text.begin(), text.size());
  HeadRules rules;
  if (const auto fault = rules.take_head(all)) return bad_message(fmt::format("head: {}", *fault));
  const bool is_old = trimmed(all.substr(0, all.find('\n'))).ends_with("HTTP/1.0");
  kj::HttpHeaders headers(*names.table);
  auto parsed = headers.tryParseRequest(text);
  if (parsed.is<kj::HttpHeaders::ProtocolError>())
    return bad_message(
        fmt::format("head: {}", view(parsed.get<kj::HttpHeaders::ProtocolError>().description)));
  const auto field = [&headers](kj::HttpHeaderId id) -> std::optional<std::string> {
    KJ_IF_MAYBE (value, headers.get(id)) return std::string(trimmed(view(*value)));
    return std::nullopt;
  };
  // An empty value must be refused, or the request would lose the protection that it asks for.
  const auto guard = [&](kj::HttpHeaderId id) {
    return rules.has_empty_field(view(id.toString())) ? std::optional<std::string>("") : field(id);
  };
  HttpHead head;
  head.method = parsed.get<kj::HttpHeaders::Request>().method;
  take_target(view(parsed.get<kj::HttpHeaders::Request>().url), head);
  head.host = field(kj::HttpHeaderId::HOST);
  head.client = guard(names.client);
  head.number = guard(names.number);
  head.since = guard(names.since);
  head.idempotency_key = guard(names.key);
  head.journal = guard(names.journal);
  head.lineage = guard(names.lineage);
  head.user = guard(names.user);
  for (const kj::HttpHeaderId id : {names.client, names.number, names.since, names.key,
                                    names.journal, names.lineage, names.heartbeats, names.user})
    if (rules.has_twice(view(id.toString()))) head.doubled = view(id.toString());
  // The other headers are numbers, and a joined one is malformed.
  if (head.client && is_joined_repeat(*head.client)) head.doubled = view(names.client.toString());
  if (head.idempotency_key && is_joined_repeat(*head.idempotency_key))
    head.doubled = view(names.key.toString());
  head.origin = guard(names.origin);
  head.is_compressed = field(names.encoding).value_or("identity") != "identity";
  head.awaits_continue = !is_old && field(names.expect);
  const auto length = field(kj::HttpHeaderId::CONTENT_LENGTH);
  const auto coding = field(kj::HttpHeaderId::TRANSFER_ENCODING);
  const std::string options = field(kj::HttpHeaderId::CONNECTION).value_or("");
  // A proxy may take an interim response for the final one. No proxy passes Connection on.
  if (!is_old && has_option(options, "varve-heartbeats")) head.heartbeats = field(names.heartbeats);
  // With both of these a proxy may see another end of the request (RFC 9112, 6.1).
  head.is_last = is_old || (length && coding) || has_option(options, "close");
  if (coding) return head;                          // HeadRules allows only chunked
  const std::string digits = length.value_or("0");  // HeadRules allows only digits
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, head.body_bytes.emplace()).ec != std::errc())
    return bad_message("head: Content-Length: expected one number");
  return head;
}

}  // namespace

Error too_many_bytes_under_way() {
  return {ErrorCode::kBusy, fmt::format("too many large requests: all together may take {} bytes",
                                        MemoryShare::kSumMax)};
}

bool HttpStream::take(std::size_t count) {
  ahead_.reset();
  input_.append(room_.data(), count);
  if (count == room_.size()) room_.resize(kHttpReadBytesMax);
  return count > 0;
}

kj::Promise<bool> HttpStream::read_more() {
  return (ahead_ ? ahead_->addBranch() : stream_->tryRead(room_.data(), 1, room_.size()))
      .then([this](std::size_t count) { return take(count); });
}

kj::Promise<void> HttpStream::when_input_ends() {
  if (!ahead_) ahead_ = stream_->tryRead(room_.data(), 1, room_.size()).fork();
  return ahead_->addBranch().then([this](std::size_t count) -> kj::Promise<void> {
    if (count > 0) return kj::NEVER_DONE;
    is_last_ = is_last_ || input_.empty();
    return kj::READY_NOW;
  });
}

// Some clients send an empty line after a body (RFC 9112, 2.2).
kj::Promise<bool> HttpStream::when_request_begins() {
  input_.erase(0, input_.find_first_not_of("\r\n"));
  if (input_.capacity() > 2 * room_.size()) input_.shrink_to_fit();
  if (!input_.empty()) return true;
  return read_more().then([this](bool has_more) -> kj::Promise<bool> {
    if (!has_more) return false;
    return when_request_begins();
  });
}

// Where the empty line begins; 0: it has not come.
std::size_t HttpStream::end_of_head(std::size_t from) const {
  return std::min(input_.find("\n\r\n", from), input_.find("\n\n", from)) + 1;
}

Task<Result<HttpHead>> HttpStream::read_head(MemoryShare& share) {
  is_in_request_ = true;
  omits_body_ = false;
  std::size_t end = end_of_head(0);
  while (end == 0) {
    const std::size_t seen = input_.size();
    if (seen > kHttpHeadBytesMax)
      co_return bad_message(fmt::format("head: expected at most {} bytes", kHttpHeadBytesMax));
    if (!share.resize(2 * seen)) co_return fail(too_many_bytes_under_way());
    const bool has_more = co_await read_more();
    if (!has_more) co_return bad_message("head: the connection ends within it");
    end = end_of_head(seen - std::min<std::size_t>(seen, 2));
  }
  Result<HttpHead> head;
  try {
    head = parse_http_head({input_.data(), end});
  } catch (const kj::Exception& error) {
    head = bad_message("head: " + cause_of(error));
  }
  if (!head) co_return head;
  input_.erase(0, input_.find('\n', end) + 1);
  is_last_ = is_last_ || head->is_last;
  omits_body_ = head->method == kj::HttpMethod::HEAD;
  is_in_request_ = head->body_bytes != 0U;
  co_return head;
}

Task<Result<std::string>> HttpStream::read_line() {
  while (input_.find('\n') == std::string::npos) {
    if (input_.size() > kHttpLineBytesMax) co_return bad_message("body: a line is too long");
    const bool has_more = co_await read_more();
    if (!has_more) co_return bad_message("body: the connection ends within it");
  }
  std::string line = input_.substr(0, input_.find('\n'));
  input_.erase(0, line.size() + 1);
  // A proxy may read another line end in another way, and pass on a hidden request.
  if (line.empty() || line.find('\r') != line.size() - 1)
    co_return bad_message("body: expected CRLF at the end of a line");
  line.pop_back();
  co_return line;
}

Task<Result<void>> HttpStream::read_bytes(std::uint64_t count, std::string* into) {
  while (true) {
    const std::size_t here = std::min<std::uint64_t>(count, input_.size());
    if (into != nullptr) into->append(input_, 0, here);
    input_.erase(0, here);
    count -= here;
    if (count == 0) co_return ok();
    const bool has_more = co_await read_more();
    if (!has_more) co_return bad_message("body: the connection ends within it");
  }
}

// It ignores the extensions of a chunk, and the trailers.
Task<Result<void>> HttpStream::read_chunks(std::string& body, MemoryShare* share) {
  for (std::uint64_t all = 0;;) {
    CO_ASSIGN_OR_RETURN(const std::string line, co_await read_line());
    const std::string_view digits = trimmed(std::string_view(line).substr(0, line.find(';')));
    std::uint64_t size = 0;
    const auto read = std::from_chars(digits.begin(), digits.end(), size, 16);
    if (read.ec != std::errc() || read.ptr != digits.end() || digits.data() != line.data())
      co_return bad_message("body: expected the size of a chunk");
    if (size == 0) break;
    if (size > kHttpBodyBytesMax - all) co_return body_is_too_large();
    all += size;
    if (share != nullptr && !share->resize(2 * all)) co_return fail(too_many_bytes_under_way());
    CO_TRY(co_await read_bytes(size, share == nullptr ? nullptr : &body));
    CO_ASSIGN_OR_RETURN(const std::string rest, co_await read_line());
    if (!rest.empty()) co_return bad_message("body: a chunk is longer than its size");
  }
  for (std::size_t count = 0; count <= kHttpTrailersMax; ++count) {
    CO_ASSIGN_OR_RETURN(const std::string trailer, co_await read_line());
    if (trailer.empty()) co_return ok();
    if (const auto fault = HeadRules::fault_of_field(trailer))
      co_return bad_message(fmt::format("body: a trailer: {}", *fault));
  }
  co_return bad_message("body: it has too many trailers");
}

Task<Result<std::string>> HttpStream::read_body(const HttpHead& head, MemoryShare* share) {
  const std::uint64_t size = head.body_bytes.value_or(0);
  if (size > kHttpBodyBytesMax) co_return body_is_too_large();
  if (share != nullptr && !share->resize(size)) co_return fail(too_many_bytes_under_way());
  if (head.awaits_continue) co_await send_continue();
  std::string body;
  if (share != nullptr) body.reserve(size);
  if (head.body_bytes) {
    CO_TRY(co_await read_bytes(size, share == nullptr ? nullptr : &body));
  } else {
    CO_TRY(co_await read_chunks(body, share));
  }
  is_in_request_ = false;
  co_return body;
}

kj::Promise<void> HttpStream::send_continue() {
  return stream_->write(kHttpContinue.data(), kHttpContinue.size());
}

kj::Promise<void> HttpStream::send(HttpResponse response) {
  struct Output {
    std::string head;
    HttpResponse response;
    std::array<kj::ArrayPtr<const kj::byte>, 2> pieces;
  };
  auto out = kj::heap<Output>();
  const unsigned status = response.status;
  out->head =
      fmt::format("HTTP/1.1 {} {}\r\nContent-Length: {}\r\nContent-Type: {}\r\n{}{}{}\r\n", status,
                  reason_phrase(status), response.content().size(), response.type, response.headers,
                  status == 429 || status == 503 ? "Retry-After: 1\r\n" : "",
                  is_at_end() ? "Connection: close\r\n" : "");
  if (!omits_body_) out->response = std::move(response);
  const std::string_view body = out->response.content();
  out->pieces = {kj::arrayPtr(out->head.c_str(), out->head.size()).asBytes(),
                 kj::arrayPtr(body.data(), body.size()).asBytes()};
  kj::Promise<void> writing = stream_->write(kj::arrayPtr(out->pieces.data(), out->pieces.size()));
  return writing.attach(kj::mv(out));
}

Task<void> HttpStream::finish() {
  stream_->shutdownWrite();
  for (std::size_t dropped = 0; dropped < kHttpDroppedBytesMax; dropped += input_.size()) {
    input_.clear();
    const bool has_more = co_await read_more();
    if (!has_more) break;
  }
}

}  // namespace varve
