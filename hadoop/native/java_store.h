// A store whose calls Java makes, with Hadoop's own clients (StoreService.java). So it has the
// cluster's Kerberos, TLS and name services.
//
// A request has the call, the store's address, a name, bytes and a number. An answer has the name
// of an error code, which is empty after a success, then the error's text or the result, then the
// store's problems, and the number of the client's broken connections.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "varve/store.h"

namespace varve::hadoop {

// Carries requests to Java. Threads: any.
class StoreLine {
 public:
  virtual ~StoreLine() = default;

  // kIo: there is no answer within `limit`, or before the stop.
  virtual Result<std::string> ask(std::string request, std::chrono::seconds limit,
                                  const std::stop_token& stop) = 0;
  // Does not wait. A line that cannot do that drops the request.
  virtual void tell(const std::string& /*request*/, const std::function<void()>& /*answered*/) {}
  virtual bool can_tell() const { return false; }
};

// kInvalidArgument: Java has no client for that kind of store.
Result<std::shared_ptr<Store>> open_java_store(std::shared_ptr<StoreLine> line,
                                               const StoreAddress& address);

}  // namespace varve::hadoop
