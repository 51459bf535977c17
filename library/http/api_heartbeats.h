// Tells an HTTP client that its query or call still runs, by interim responses. The client can
// then leave a silent replica soon, and need not repeat a slow request (Q18).
//
// Threads: each thread of the port has its own ApiHeartbeats.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "base/http/http_stream.h"
#include "base/task.h"
#include "library/http/api_codec.h"
#include "library/port/io_link.h"
#include "library/port/port_load.h"

namespace varve {

class ApiHeartbeats {
 public:
  // `replica` outlives the link's side at the loop.
  ApiHeartbeats(std::shared_ptr<IoLink> link, const SharedWithHttp& replica)
      : link_(std::move(link)), replica_(replica) {}

  // Resolves as `running` does, and never within a write. The other arguments outlive the task.
  Task<ApiResponse> send_during(kj::Promise<ApiResponse> running, HttpStream& stream,
                                ApiRoute route, const ApiRequest& request);

 private:
  using Asking = std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<bool>>>;

  Task<bool> is_at_work(ApiRoute route);

  const std::shared_ptr<IoLink> link_;
  const SharedWithHttp& replica_;
  const std::shared_ptr<Asking> asking_ = std::make_shared<Asking>();
  std::uint64_t asked_ = 0;
};

}  // namespace varve
