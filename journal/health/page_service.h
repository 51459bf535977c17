// What all of Varve's HTTP pages share: only GET, HEAD and OPTIONS without a body, only under an
// allowed host name, and headers that let a page load nothing from elsewhere.
//
// Threads: the event loop's. Must outlive every request.
// Errors:  a client that does not read its answer in time loses its connection.
#pragma once

#include <kj/compat/http.h>

#include <string>

#include "base/clock.h"
#include "journal/health/page_hosts.h"

namespace varve {

// kj::HttpService has no virtual destructor, and is never destroyed through a base pointer.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"
class PageService : public kj::HttpService {
 public:
  struct Answer {
    unsigned code = 200;
    std::string type = "text/plain; charset=utf-8";
    std::string body;
  };

  const kj::HttpHeaderTable& headers() const { return headers_; }
  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url,
                            const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                            Response& response) final;

 protected:
  PageService(Clock& clock, PageHosts hosts) : clock_(clock), hosts_(std::move(hosts)) {}
  virtual ~PageService() noexcept(false) {}

  Clock& clock() const { return clock_; }

 private:
  // `query`: what follows the question mark.
  virtual kj::Promise<Answer> answer(std::string path, std::string query) = 0;
  // What a client can do whose host name is refused.
  virtual std::string host_advice() const = 0;

  kj::Promise<void> send(Answer answer, Response& response) const;

  Clock& clock_;
  PageHosts hosts_;
  kj::HttpHeaderTable headers_;
};
#pragma GCC diagnostic pop

}  // namespace varve
