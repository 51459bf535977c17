// Blocking HTTP requests through libcurl, for S3 and WebHDFS.
//
// Owns:    the idle connections.
// Threads: any, several at once.
// Errors:  kBusy: no connection was made, so the request had no effect. kPermission: the server's
//          certificate is not trusted. kIo: no whole answer came. No text holds a URL or a header.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "store/back_end.h"

namespace varve {

using HttpFields = std::map<std::string, std::string>;

struct HttpRequest {
  std::string method;
  std::string url;
  HttpFields headers;
  Bytes body;              // of a PUT
  bool negotiate = false;  // log in with this process's Kerberos ticket
};

struct HttpAnswer {
  long status = 0;
  std::string location;  // of a redirect, which the client does not follow
  StoreBytes body;
  HttpFields headers;  // the names in small letters

  bool is_success() const { return status / 100 == 2; }
  std::string header(const std::string& name) const {
    return headers.contains(name) ? headers.at(name) : "";
  }
};

class CurlClient {
 public:
  // `authorities` is a file of certificates; empty: SSL_CERT_FILE, or the system's.
  explicit CurlClient(const std::string& authorities = "");

  Result<HttpAnswer> send(const HttpRequest& request);
  // Ends all requests within a second, also later ones.
  void cancel() { cancelled_ = true; }
  // Rises when a request fails, or finds that the server has dropped an idle connection.
  std::uint64_t broken_connections() const { return broken_; }

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;
  struct Idle {
    Handle handle;
    bool is_connected = false;  // at the end of its last request
  };
  Idle take_handle();

  const std::string authorities_;
  std::atomic<bool> cancelled_{false};
  std::atomic<std::uint64_t> broken_{0};
  std::mutex mutex_;
  std::vector<Idle> idle_;  // under mutex_
};

// True for the error of a server whose certificate is not trusted. It has got no request.
bool is_untrusted_server(const Error& error);

// Escapes all but letters, digits, "-_.~" and `kept`.
std::string url_escaped(std::string_view text, std::string_view kept = "");
std::string url_query(const HttpFields& fields);
// An IPv6 address comes without its brackets. Empty: the text is no URL.
std::string url_host(const std::string& url);
bool is_loopback_url(const std::string& url);

// The start of a server's text, fit for an error of one line.
std::string printable_line(std::string_view text);
// 32 random hexadecimal digits.
std::string random_object_name();

Result<std::shared_ptr<Store>> open_s3_store(const StoreAddress& address);
Result<std::shared_ptr<Store>> open_hdfs_store(const StoreAddress& address);

}  // namespace varve
