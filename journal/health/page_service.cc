#include "journal/health/page_service.h"

#include <kj/debug.h>

#include <algorithm>

namespace varve {

namespace {

constexpr std::chrono::seconds kClientPatience{15};

// The page is complete: it may load nothing from elsewhere, and may not be framed.
constexpr char kContentPolicy[] =
    "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src "
    "'self'; img-src data:; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

kj::StringPtr reason_phrase(unsigned code) {
  switch (code) {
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
    default:
      return "Service Unavailable";
  }
}

bool has_body(kj::AsyncInputStream& body) {
  KJ_IF_MAYBE (length, body.tryGetLength()) return *length > 0;
  return true;
}

// A request without a Host header does not come from a browser: a browser always names the host.
bool is_allowed(const PageHosts& hosts, const kj::HttpHeaders& headers) {
  KJ_IF_MAYBE (host, headers.get(kj::HttpHeaderId::HOST))
    return hosts.allow({host->begin(), host->size()});
  return true;
}

}  // namespace

kj::Promise<void> PageService::send(Answer answer, Response& response) const {
  kj::HttpHeaders headers(headers_);
  headers.set(kj::HttpHeaderId::CONTENT_TYPE, kj::str(answer.type.c_str()));
  headers.add("Cache-Control", "no-store");
  headers.add("X-Content-Type-Options", "nosniff");
  headers.add("Content-Security-Policy", kContentPolicy);
  headers.add("Referrer-Policy", "no-referrer");
  if (answer.code == 405) headers.add("Allow", "GET, HEAD, OPTIONS");
  auto stream = response.send(answer.code, reason_phrase(answer.code), headers, answer.body.size());
  auto body = kj::heap<std::string>(std::move(answer.body));
  auto writing = stream->write(body->data(), body->size());
  auto late = clock_.after(kClientPatience).then([]() -> kj::Promise<void> {
    return KJ_EXCEPTION(DISCONNECTED, "the client does not take the answer");
  });
  return writing.attach(kj::mv(stream), kj::mv(body)).exclusiveJoin(kj::mv(late));
}

kj::Promise<void> PageService::request(kj::HttpMethod method, kj::StringPtr url,
                                       const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                                       Response& response) {
  if (!is_allowed(hosts_, headers))
    return send({.code = 403, .body = "this host name is not allowed; " + host_advice() + "\n"},
                response);
  // Health checks read only the code, so HEAD and OPTIONS get that of GET. KJ omits HEAD's body.
  if (method != kj::HttpMethod::GET && method != kj::HttpMethod::HEAD &&
      method != kj::HttpMethod::OPTIONS)
    return send({.code = 405, .body = "only GET, HEAD and OPTIONS\n"}, response);
  if (has_body(body))
    return send({.code = 400, .body = "a request must not have a body\n"}, response);
  const std::string text(url.begin(), url.end());
  const std::size_t question = std::min(text.find('?'), text.size());
  return answer(text.substr(0, question), text.substr(std::min(question + 1, text.size())))
      .then([this, &response](Answer made) { return send(std::move(made), response); });
}

}  // namespace varve
