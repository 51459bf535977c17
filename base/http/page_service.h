// What all of Varve's HTTP pages share: only GET, HEAD and OPTIONS without a body, only under an
// allowed host name, and headers that let a page load nothing from elsewhere.
//
// Threads: the event loop's. Must outlive every request.
#pragma once

#include <kj/async.h>

#include <string>

#include "base/clock.h"
#include "base/http/http_stream.h"
#include "base/http/page_hosts.h"

namespace varve {

class PageService {
 public:
  struct Answer {
    unsigned code = 200;
    std::string type = "text/plain; charset=utf-8";
    std::string body;
  };

  kj::Promise<Answer> respond(const HttpHead& head);
  // The result refers to the type in `answer`.
  static HttpResponse response_of(Answer& answer);

 protected:
  PageService(Clock& clock, PageHosts hosts) : clock_(clock), hosts_(std::move(hosts)) {}
  virtual ~PageService() noexcept(false) {}

  Clock& clock() const { return clock_; }

 private:
  // `query`: what follows the question mark.
  virtual kj::Promise<Answer> answer(std::string path, std::string query) = 0;
  // What a client can do whose host name is refused.
  virtual std::string host_advice() const = 0;

  Clock& clock_;
  PageHosts hosts_;
};

}  // namespace varve
