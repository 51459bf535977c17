// The HTTP pages of a journal node: /, /status, /metrics, /active, /healthz, /readyz. Only GET,
// HEAD and OPTIONS without a body are allowed.
//
// Threads: the event loop's. Must outlive every request.
// Errors:  when the node does not answer in time, the client gets 503. /healthz does not ask it.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/http/page_service.h"
#include "base/task.h"
#include "journal/health/process_facts.h"
#include "journal/node/copy/node_status.h"

namespace varve {

struct PageSources {
  std::function<kj::Promise<NodeStatus>()> status;
  std::function<ProcessFacts()> process;
  std::function<std::string()> more_metrics{};  // may be empty
  std::function<std::string()> why_restart{};   // for /healthz; may be empty, and must not wait
};

class HttpPages final : public PageService {
 public:
  HttpPages(Clock& clock, PageSources sources, PageHosts hosts = PageHosts())
      : PageService(clock, std::move(hosts)), sources_(std::move(sources)) {}

 private:
  using Page = std::function<Answer(const NodeStatus& status)>;

  // Empty: there is none. `query`: what follows the question mark.
  Page find_page(const std::string& path, const std::string& query) const;
  Answer status_page(const NodeStatus& status) const;
  Answer metrics_page(const NodeStatus& status) const;
  Answer ready_page(const NodeStatus& status) const;
  kj::Promise<Answer> ask_node(Page page);
  kj::Promise<Answer> answer(std::string path, std::string query) override;
  std::string host_advice() const override {
    return "http_names in the node's configuration adds names";
  }

  PageSources sources_;
};

}  // namespace varve
