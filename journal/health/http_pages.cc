#include "journal/health/http_pages.h"

#include <fmt/format.h>
#include <kj/debug.h>

#include "base/kj_error.h"
#include "base/text/utf8.h"
#include "journal/health/active_page.h"
#include "journal/health/judge.h"
#include "journal/health/metrics.h"
#include "journal/health/status_json.h"

namespace varve {

std::string_view status_page_html();  // page.html, embedded

namespace {

constexpr std::chrono::seconds kNodePatience{5};
constexpr std::string_view kReplica = "replica=";

std::string lines(const std::vector<std::string>& reasons) {
  std::string text;
  for (const std::string& reason : reasons) text += escaped(reason) + "\n";
  return text.empty() ? "ok\n" : text;
}

}  // namespace

HttpPages::Page HttpPages::find_page(const std::string& path, const std::string& query) const {
  const auto page = [this](Answer (HttpPages::*show)(const NodeStatus&) const) {
    return [this, show](const NodeStatus& status) { return (this->*show)(status); };
  };
  if (path == "/status") return page(&HttpPages::status_page);
  if (path == "/metrics") return page(&HttpPages::metrics_page);
  if (path == "/readyz") return page(&HttpPages::ready_page);
  if (path != "/active") return nullptr;
  const std::string replica = query.starts_with(kReplica) ? query.substr(kReplica.size()) : "";
  return [replica](const NodeStatus& status) -> Answer {
    const ActiveReport report = report_active(status, replica);
    return {.code = report.good ? 200u : 503u, .body = lines(report.lines)};
  };
}

HttpPages::Answer HttpPages::status_page(const NodeStatus& status) const {
  return {200, "application/json", status_json(status, sources_.process())};
}

HttpPages::Answer HttpPages::metrics_page(const NodeStatus& status) const {
  return {200, "text/plain; version=0.0.4; charset=utf-8",
          metrics_text(status, sources_.process()) +
              (sources_.more_metrics ? sources_.more_metrics() : "")};
}

HttpPages::Answer HttpPages::ready_page(const NodeStatus& status) const {
  const std::vector<std::string> reasons = reasons_not_serving(status);
  return {.code = reasons.empty() ? 200u : 503u, .body = lines(reasons)};
}

kj::Promise<HttpPages::Answer> HttpPages::ask_node(Page page) {
  auto too_late = clock().after(kNodePatience).then([]() -> kj::Promise<NodeStatus> {
    return KJ_EXCEPTION(OVERLOADED, "no status within 5 s");
  });
  return kj::evalNow(sources_.status)
      .exclusiveJoin(kj::mv(too_late))
      .then([page = std::move(page)](NodeStatus status) { return page(status); })
      .catch_([](kj::Exception&& error) -> Answer {
        return {.code = 503,
                .body = fmt::format("the node does not answer: {}\n", cause_of(error))};
      });
}

kj::Promise<HttpPages::Answer> HttpPages::answer(std::string path, std::string query) {
  if (path == "/") return Answer{200, "text/html; charset=utf-8", std::string(status_page_html())};
  // A restart would not mend a journal or a disk, therefore only /readyz reports their problems.
  if (path == "/healthz") {
    const std::string why = sources_.why_restart ? sources_.why_restart() : "";
    return why.empty() ? Answer{.body = lines({})} : Answer{.code = 503, .body = lines({why})};
  }
  // Without its parameter the page would call each replica the active one.
  const bool names_one = query.starts_with(kReplica) && query != kReplica && !query.contains('&');
  if (path == "/active" && !query.empty() && !names_one)
    return Answer{.code = 400, .body = "expected no parameter, or replica=NAME once\n"};
  Page page = find_page(path, query);
  if (page) return ask_node(std::move(page));
  return Answer{
      .code = 404,
      .body = "not found; the pages are /, /status, /metrics, /active, /healthz and /readyz\n"};
}

}  // namespace varve
