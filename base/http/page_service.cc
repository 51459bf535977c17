#include "base/http/page_service.h"
#include "base/confidential.h"

#include <string_view>
#include <utility>

namespace varve {

namespace {

// The page is complete: it may load nothing from elsewhere, and may not be framed.
constexpr char kPageHeaders[] =
    "Cache-Control: no-store\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; script-src "
    "'unsafe-inline'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'\r\n"
    "Referrer-Policy: no-referrer\r\n";

}  // namespace

// The pages know no certificates, so each reader is a stranger (Q13).
HttpResponse PageService::response_of(Answer& answer) {
  const std::string_view type = answer.type;
  std::string body = std::move(answer.body);
  if (type == "application/json") body = withheld_in_json(body);
  // The metrics have no message, and a cut in a program's label would spoil the whole page.
  if (type.starts_with("text/plain") && type.find("version=0.0.4") == std::string_view::npos)
    body = withheld_in_lines(body);
  HttpResponse response{answer.code, std::move(body), answer.type, kPageHeaders};
  if (answer.code == 405) response.headers += "Allow: GET, HEAD, OPTIONS\r\n";
  return response;
}

kj::Promise<PageService::Answer> PageService::respond(const HttpHead& head) {
  // A request without a Host header does not come from a browser: a browser always names the host.
  if (head.host && !hosts_.allow(*head.host))
    return Answer{.code = 403, .body = "this host name is not allowed; " + host_advice() + "\n"};
  // Health checks read only the code, so HEAD and OPTIONS get that of GET.
  if (head.method != kj::HttpMethod::GET && head.method != kj::HttpMethod::HEAD &&
      head.method != kj::HttpMethod::OPTIONS)
    return Answer{.code = 405, .body = "only GET, HEAD and OPTIONS\n"};
  if (head.body_bytes != 0U) return Answer{.code = 400, .body = "a request must not have a body\n"};
  return answer(head.path, head.parameters);
}

}  // namespace varve
