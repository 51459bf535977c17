#include "store/http/http_client.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <map>
#include <mutex>
#include <random>
#include <thread>

#include "base/host_port.h"
#include "base/start_thread.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kLookUpTimeout{500};
constexpr std::chrono::seconds kLookUpPause{1};
constexpr std::chrono::seconds kAddressLife{60};

constexpr long kConnectSeconds = 20;  // as Hadoop's client
constexpr long kRequestSeconds = 600;
// The kernel finds a dead connection to a server that may be slow.
constexpr long kKeepAliveIdleSeconds = 5;
constexpr long kKeepAliveIntervalSeconds = 2;
constexpr int kPollMs = 100;
// Each request of an abandoned call gets this long. So a sound server keeps its connection, and the
// call can still remove its drafts.
constexpr std::chrono::seconds kAbandonedRequestMax{1};
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20;

using CurlList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

struct Download {
  CURL* curl;
  StoreBytes& body;
};

std::size_t receive(char* data, std::size_t /*one*/, std::size_t size, void* context) {
  const Download& download = *static_cast<Download*>(context);
  if (download.body.size() + size > kAnswerBytesMax) return 0;
  if (download.body.empty()) {
    curl_off_t announced = 0;
    curl_easy_getinfo(download.curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
    download.body.reserve(std::clamp<curl_off_t>(announced, 0, kAnswerBytesMax));
  }
  const auto* bytes = reinterpret_cast<const std::byte*>(data);
  download.body.insert(download.body.end(), bytes, bytes + size);
  return size;
}

std::size_t receive_header(char* data, std::size_t /*one*/, std::size_t size, void* request) {
  const std::string line(data, size);
  if (!line.starts_with("HTTP/")) return size;
  const long status = std::strtol(line.c_str() + std::min(line.find(' '), size), nullptr, 10);
  return static_cast<const HttpRequest*>(request)->takes_status(status) ? size : 0;
}

std::string url_part(const std::string& url, CURLUPart part) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
  char* found = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), part, &found, CURLU_DEFAULT_PORT) != CURLUE_OK)
    return "";
  std::string text = found;
  curl_free(found);
  return text;
}

// Null: libcurl looks the name up by itself.
CurlList resolved_for_curl(const std::string& url, const std::vector<std::string>& addresses) {
  std::string entry;
  for (const std::string& address : addresses) {
    entry += entry.empty() ? url_server(url) + ":" : ",";
    entry += address.find(':') == std::string::npos ? address : fmt::format("[{}]", address);
  }
  return {entry.empty() ? nullptr : curl_slist_append(nullptr, entry.c_str()), curl_slist_free_all};
}

void set_request(CURL* curl, const HttpRequest& request) {
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "PUT") {
    const void* body = request.body.data();
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body == nullptr ? "" : body);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  if (request.negotiate) {
    curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_NEGOTIATE);
    curl_easy_setopt(curl, CURLOPT_USERPWD, ":");
  }
  // Plain HTTP is allowed on loopback because it stays on this machine.
  if (is_loopback_url(request.url)) curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT,
                   std::min<long>(kConnectSeconds, request.silence_max.count()));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, static_cast<long>(request.silence_max.count()));
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, kRequestSeconds);
  curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(curl, CURLOPT_TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  curl_easy_setopt(curl, CURLOPT_TCP_KEEPINTVL, kKeepAliveIntervalSeconds);
#if LIBCURL_VERSION_NUM >= 0x075700
  curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);  // cancel() waits for no name service
#endif
  curl_easy_setopt(curl, CURLOPT_EXPECT_100_TIMEOUT_MS, kRequestSeconds * 1000);
  if (!request.takes_status) return;
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, receive_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &request);
}

HttpFields headers_of(CURL* curl) {
  HttpFields fields;
  curl_header* header = nullptr;
  while ((header = curl_easy_nextheader(curl, CURLH_HEADER, -1, header)) != nullptr) {
    std::string name = header->name;
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    fields[name] = header->value;
  }
  return fields;
}

Error error_of_curl(CURL* curl, CURLcode code, std::string_view details) {
  const std::string text = printable_line(details.empty() ? curl_easy_strerror(code) : details);
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
    return {ErrorCode::kPermission, text + "; SSL_CERT_FILE can name the server's CA"};
  if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
    return {ErrorCode::kIo, "the server does not speak plain HTTP on that port: " + text};
  long sent = 0;
  curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent);
  return {sent == 0 ? ErrorCode::kBusy : ErrorCode::kIo, "the server does not answer: " + text};
}

Result<std::shared_ptr<Store>> open_http_store(const StoreAddress& address,
                                               AbandonedCheck is_abandoned) {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (started != CURLE_OK) return fail(ErrorCode::kIo, curl_easy_strerror(started));
  return address.scheme == "s3" ? open_s3_store(address, is_abandoned)
                                : open_hdfs_store(address, is_abandoned);
}

}  // namespace

// The threads of the look-ups share this with their HostAddresses, which may end before them.
struct HostAddresses::Table {
  using Time = std::chrono::steady_clock::time_point;
  struct Name {
    bool is_asked = false;
    Time asked_at;
    Time due = Time::min();
  };

  void look_up(const std::string& host) {
    Result<std::vector<std::string>> answer = service(host);
    // libcurl takes no address with the name of an interface.
    if (answer)
      std::erase_if(*answer, [](const std::string& one) { return one.find('%') != one.npos; });
    const std::lock_guard lock(mutex);
    Name& name = names[host];
    name.is_asked = false;
    name.due = std::chrono::steady_clock::now() + (answer ? kAddressLife : kLookUpPause);
    cache.note(host, answer);
    answered.notify_all();
  }

  NameService service;
  AddressCache cache;
  std::mutex mutex;
  std::condition_variable answered;
  std::map<std::string, Name> names;  // under mutex
};

HostAddresses::HostAddresses(NameService service) : table_(std::make_shared<Table>()) {
  table_->service = std::move(service);
}

HostAddresses::Found HostAddresses::find(const std::string& host) {
  std::unique_lock lock(table_->mutex);
  Table::Name& name = table_->names[host];
  const Table::Time now = std::chrono::steady_clock::now();
  if (!name.is_asked && now >= name.due) {
    const Result<void> started = start_thread(
        [&] { std::thread([table = table_, host] { table->look_up(host); }).detach(); });
    if (!started) table_->cache.note(host, fail(ErrorCode::kIo, started.error().text()));
    name.is_asked = started.has_value();
    name.asked_at = now;
  }
  // After a failure no request waits again, until a look-up has succeeded.
  if (table_->cache.find(host).fault.empty() &&
      !table_->answered.wait_until(lock, name.asked_at + kLookUpTimeout,
                                   [&] { return !name.is_asked; }))
    table_->cache.note(host, fail(ErrorCode::kIo, "the name service does not answer"));
  return table_->cache.find(host);
}

void HostAddresses::doubt(const std::string& host, const std::string& address) {
  const std::lock_guard lock(table_->mutex);
  const auto known = table_->names.find(host);
  if (known == table_->names.end()) return;
  Table::Name& name = known->second;
  table_->cache.doubt(host, address);
  // A server that is down must not cause a flood of look-ups.
  name.due = std::min(name.due, name.asked_at + kLookUpPause);
}

const BackEndOpener varve_store_opener = open_http_store;

struct CurlClient::Exchange {
  std::mutex& mutex;
  const HttpRequest& request;
  std::string host;
  std::string address;  // under mutex
};

CurlClient::CurlClient(const std::string& authorities, NameService names,
                       AbandonedCheck is_abandoned)
    : authorities_(authorities.empty() ? environment_or("SSL_CERT_FILE") : authorities),
      is_abandoned_(is_abandoned),
      hosts_(std::move(names)) {}

CurlClient::Connections CurlClient::take_connections() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty())
    return {Handle(curl_multi_init(), [](void* pool) { curl_multi_cleanup(pool); }), generation_};
  Connections connections = std::move(idle_.back());
  idle_.pop_back();
  return connections;
}

void CurlClient::keep(Connections connections) {
  const std::lock_guard lock(mutex_);
  if (connections.generation == generation_) idle_.push_back(std::move(connections));
}

void CurlClient::drop_connections() {
  std::vector<Connections> dropped;  // they close outside the lock
  const std::lock_guard lock(mutex_);
  ++generation_;
  dropped.swap(idle_);
}

void CurlClient::reroute() {
  drop_connections();
  const std::lock_guard lock(mutex_);
  for (const Exchange* exchange : under_way_) hosts_.doubt(exchange->host, exchange->address);
}

int CurlClient::perform(void* curl, Connections& connections, Exchange& exchange) {
  const curl_prereq_callback connected = [](void* context, char* address, char*, int, int) {
    Exchange& own = *static_cast<Exchange*>(context);
    const std::lock_guard lock(own.mutex);
    own.address = address;
    return CURL_PREREQFUNC_OK;
  };
  curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, connected);
  curl_easy_setopt(curl, CURLOPT_PREREQDATA, &exchange);
  std::unique_lock lock(mutex_);
  const auto place = under_way_.insert(under_way_.begin(), &exchange);
  lock.unlock();
  const auto gives_up = [&, began = std::chrono::steady_clock::now()] {
    if (exchange.request.gives_up) return exchange.request.gives_up();
    return is_abandoned() && std::chrono::steady_clock::now() - began >= kAbandonedRequestMax;
  };
  CURLM* pool = connections.pool.get();
  CURLMcode state = curl_multi_add_handle(pool, curl);
  for (int running = 1; state == CURLM_OK;) {
    state = curl_multi_perform(pool, &running);
    if (running == 0 || cancelled_ || gives_up()) break;
    if (state == CURLM_OK) state = curl_multi_poll(pool, nullptr, 0, kPollMs, nullptr);
  }
  int more = 0;
  const CURLMsg* end = curl_multi_info_read(pool, &more);
  const CURLcode code = end == nullptr ? CURLE_OPERATION_TIMEDOUT : end->data.result;
  curl_socket_t socket = CURL_SOCKET_BAD;
  curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &socket);
  connections.is_connected = socket != CURL_SOCKET_BAD;
  curl_multi_remove_handle(pool, curl);
  lock.lock();
  under_way_.erase(place);
  if (code != CURLE_OK) hosts_.doubt(exchange.host, exchange.address);
  return code;
}

Result<HttpAnswer> CurlClient::send(const HttpRequest& request) {
  if (cancelled_) return fail(ErrorCode::kBusy, "the store is closed");
  Exchange exchange{mutex_, request, url_host(request.url)};
  const HostPort host{.host = exchange.host};
  const HostAddresses::Found known =
      host.is_ip_address() || host.is_loopback() ? HostAddresses::Found() : hosts_.find(host.host);
  if (!known.addresses.empty()) exchange.address = known.addresses.front();
  const CurlList resolved = resolved_for_curl(request.url, known.addresses);

  Connections used = take_connections();
  const bool was_connected = used.is_connected;
  const Handle handle(curl_easy_init(), curl_easy_cleanup);
  CURL* curl = handle.get();
  const CurlList headers(curl_slist_append(nullptr, "accept: */*"), curl_slist_free_all);
  bool whole = used.pool != nullptr && curl != nullptr && headers != nullptr;
  HttpFields fields = request.headers;
  if (request.method == "PUT") fields.emplace("content-type", "application/octet-stream");
  fields.emplace("expect", "");  // libcurl sends no empty header
  for (const auto& [name, value] : fields)
    whole = whole && curl_slist_append(headers.get(), fmt::format("{}: {}", name, value).c_str());
  if (!whole) return fail(ErrorCode::kBusy, "libcurl has no memory for a request");

  HttpAnswer answer;
  Download download{curl, answer.body};
  std::array<char, CURL_ERROR_SIZE> details{};
  set_request(curl, request);
  if (!authorities_.empty()) curl_easy_setopt(curl, CURLOPT_CAINFO, authorities_.c_str());
  curl_easy_setopt(curl, CURLOPT_RESOLVE, resolved.get());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &download);
  const auto code = static_cast<CURLcode>(perform(curl, used, exchange));
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
  long new_connections = 0;
  curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &new_connections);
  if (code != CURLE_OK || (was_connected && new_connections > 0)) ++broken_;
  if (code != CURLE_OK) {
    const Error error = error_of_curl(curl, code, details.data());
    // The other connections may be dead too.
    if (error.code() == ErrorCode::kIo && was_connected) drop_connections();
    if (known.fault.empty() || known.addresses.empty()) return fail(error);
    return fail(
        error.code(),
        fmt::format("{}; the name {} cannot be looked up ({}), so its last address was used",
                    error.text(), host.host, known.fault));
  }

  char* location = nullptr;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
  curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &location);
  if (location != nullptr) answer.location = location;
  answer.headers = headers_of(curl);
  keep(std::move(used));
  return answer;
}

std::string url_escaped(std::string_view text, std::string_view kept) {
  constexpr std::string_view kPlain =
      "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.~";
  std::string escaped;
  for (const char c : text) {
    if (kPlain.find(c) != std::string_view::npos || kept.find(c) != std::string_view::npos)
      escaped += c;
    else
      escaped += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return escaped;
}

std::string url_query(const HttpFields& fields) {
  std::string query;
  for (const auto& [name, value] : fields)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, url_escaped(value));
  return query;
}

std::string url_host(const std::string& url) {
  const std::string host = url_part(url, CURLUPART_HOST);
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

std::string url_server(const std::string& url) {
  return url_part(url, CURLUPART_HOST) + ":" + url_part(url, CURLUPART_PORT);
}

bool is_loopback_url(const std::string& url) {
  return HostPort{.host = url_host(url)}.is_loopback();
}

std::string printable_line(std::string_view text) {
  std::string line(text.substr(0, std::min<std::size_t>(text.find('\n'), 240)));
  std::ranges::replace_if(line, [](char c) { return c < ' ' || c > '~'; }, '?');
  return line;
}

std::string random_object_name() {
  thread_local std::random_device random;
  return fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
}

}  // namespace varve
