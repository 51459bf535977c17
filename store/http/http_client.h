// Blocking HTTP requests through libcurl, for S3 and WebHDFS.
//
// Owns:    the idle connections, and the addresses of the servers.
// Threads: any, several at once.
// Errors:  kBusy: no connection was made, so the request had no effect. kPermission: the server's
//          certificate is not trusted. kIo: no whole answer came. No text holds a URL or a header.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/address_cache.h"
#include "base/name_service.h"
#include "store/back_end.h"
#include "varve/error.h"

namespace varve {

using NameService = std::function<Result<std::vector<std::string>>(const std::string& host)>;

// Looks host names up for HTTP requests, which use the addresses in an AddressCache. A name is
// looked up again after a minute, or after a second when a look-up or a request has failed.
//
// Threads: any. A look-up has a thread of its own, which nobody joins: a silent name service holds
//          up no request that has addresses, and not the end of the process.
class HostAddresses {
 public:
  using Found = AddressCache::Found;

  explicit HostAddresses(NameService service);

  // Waits for half a second at most.
  Found find(const std::string& host);
  // A request to that address has failed or is slow. It comes last now, and the name is looked up
  // again.
  void doubt(const std::string& host, const std::string& address);

 private:
  struct Table;
  const std::shared_ptr<Table> table_;
};

using HttpFields = std::map<std::string, std::string>;

struct HttpRequest {
  std::string method;
  std::string url;
  HttpFields headers;
  Bytes body;              // of a PUT
  bool negotiate = false;  // log in with this process's Kerberos ticket
  // The usual limit of the stores' own clients. A slow request is sent again long before that.
  std::chrono::seconds silence_max{60};
  // Gets each status of the server, such as a 100, when it comes. False ends the request.
  std::function<bool(long status)> takes_status;
  // Is asked ten times a second. Empty: the request ends when its call is abandoned.
  std::function<bool()> gives_up;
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
  explicit CurlClient(const std::string& authorities = "", NameService names = ask_name_service,
                      AbandonedCheck is_abandoned = nullptr);

  Result<HttpAnswer> send(const HttpRequest& request);
  // Ends all requests within a tenth of a second, also later ones.
  void cancel() { cancelled_ = true; }
  // Nobody waits any more for the call that this thread runs.
  bool is_abandoned() const { return is_abandoned_ != nullptr && is_abandoned_(); }
  // Later requests get new connections. They try last the addresses at which requests wait now.
  void reroute();
  std::vector<std::string> addresses_of(const std::string& host) {
    return hosts_.find(host).addresses;
  }
  // Rises when a request fails, or finds that the server has dropped an idle connection.
  std::uint64_t broken_connections() const { return broken_; }

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;
  struct Connections {
    Handle pool;  // a multi handle
    std::uint64_t generation = 0;
    bool is_connected = false;  // at the end of its last request
  };
  struct Exchange;

  Connections take_connections();
  void keep(Connections connections);
  void drop_connections();
  int perform(void* curl, Connections& connections, Exchange& exchange);

  const std::string authorities_;
  const AbandonedCheck is_abandoned_;
  HostAddresses hosts_;
  std::atomic<bool> cancelled_{false};
  std::atomic<std::uint64_t> broken_{0};

  std::mutex mutex_;  // for all below
  std::vector<Connections> idle_;
  std::uint64_t generation_ = 0;    // connections of an older one are not used again
  std::list<Exchange*> under_way_;  // the newest one first
};

// Escapes all but letters, digits, "-_.~" and `kept`.
std::string url_escaped(std::string_view text, std::string_view kept = "");
std::string url_query(const HttpFields& fields);
// An IPv6 address comes without its brackets. Empty: the text is no URL.
std::string url_host(const std::string& url);
// HOST:PORT, with the usual port if the URL has none.
std::string url_server(const std::string& url);
bool is_loopback_url(const std::string& url);

// The start of a server's text, fit for an error of one line.
std::string printable_line(std::string_view text);
// 32 random hexadecimal digits.
std::string random_object_name();

Result<std::shared_ptr<Store>> open_s3_store(const StoreAddress& address,
                                             AbandonedCheck is_abandoned = nullptr);
Result<std::shared_ptr<Store>> open_hdfs_store(const StoreAddress& address,
                                               AbandonedCheck is_abandoned = nullptr);

}  // namespace varve
