#include "store/http/http_client.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <random>

#include "base/host_port.h"

namespace varve {
namespace {

constexpr long kConnectSeconds = 5;
constexpr long kSilenceSeconds = 15;
constexpr long kRequestSeconds = 600;
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20;
constexpr std::string_view kAuthorityHint = "; SSL_CERT_FILE can name the server's authority";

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

int is_cancelled(void* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<std::atomic<bool>*>(flag) ? 1 : 0;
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
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kSilenceSeconds);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, kRequestSeconds);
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
    return {ErrorCode::kPermission, text + std::string(kAuthorityHint)};
  if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
    return {ErrorCode::kIo, "the server does not speak plain HTTP on that port: " + text};
  long sent = 0;
  curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent);
  return {sent == 0 ? ErrorCode::kBusy : ErrorCode::kIo, "the server does not answer: " + text};
}

Result<std::shared_ptr<Store>> open_http_store(const StoreAddress& address) {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (started != CURLE_OK) return fail(ErrorCode::kIo, curl_easy_strerror(started));
  return address.scheme == "s3" ? open_s3_store(address) : open_hdfs_store(address);
}

}  // namespace

const BackEndOpener varve_store_opener = open_http_store;

CurlClient::CurlClient(const std::string& authorities)
    : authorities_(authorities.empty() ? environment_or("SSL_CERT_FILE") : authorities) {}

CurlClient::Idle CurlClient::take_handle() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return {Handle(curl_easy_init(), curl_easy_cleanup)};
  Idle idle = std::move(idle_.back());
  idle_.pop_back();
  return idle;
}

Result<HttpAnswer> CurlClient::send(const HttpRequest& request) {
  Idle used = take_handle();
  CURL* curl = used.handle.get();
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      curl_slist_append(nullptr, "Expect:"), curl_slist_free_all);
  bool whole = curl != nullptr && headers != nullptr;
  HttpFields fields = request.headers;
  if (request.method == "PUT") fields.emplace("content-type", "application/octet-stream");
  for (const auto& [name, value] : fields)
    whole = whole && curl_slist_append(headers.get(), fmt::format("{}: {}", name, value).c_str());
  if (!whole) return fail(ErrorCode::kBusy, "libcurl has no memory for a request");

  HttpAnswer answer;
  Download download{curl, answer.body};
  std::array<char, CURL_ERROR_SIZE> details{};
  set_request(curl, request);
  if (!authorities_.empty()) curl_easy_setopt(curl, CURLOPT_CAINFO, authorities_.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &download);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, is_cancelled);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &cancelled_);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  const CURLcode code = curl_easy_perform(curl);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
  long new_connections = 0;
  curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &new_connections);
  if (code != CURLE_OK || (used.is_connected && new_connections > 0)) ++broken_;
  if (code != CURLE_OK) return fail(error_of_curl(curl, code, details.data()));

  char* location = nullptr;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
  curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &location);
  if (location != nullptr) answer.location = location;
  answer.headers = headers_of(curl);
  curl_socket_t socket = CURL_SOCKET_BAD;
  curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &socket);
  used.is_connected = socket != CURL_SOCKET_BAD;
  curl_easy_reset(curl);  // keeps the connections
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(used));
  return answer;
}

bool is_untrusted_server(const Error& error) {
  return error.code() == ErrorCode::kPermission && error.text().ends_with(kAuthorityHint);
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
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
  char* found = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), CURLUPART_HOST, &found, 0) != CURLUE_OK)
    return "";
  const std::string host = found;
  curl_free(found);
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

bool is_loopback_url(const std::string& url) {
  return HostPort{.host = url_host(url)}.is_loopback();
}

std::string printable_line(std::string_view text) {
  std::string line(text.substr(0, std::min<std::size_t>(text.find('\n'), 240)));
  std::ranges::replace_if(
      line, [](char c) { return c < ' ' || c > '~'; }, '?');
  return line;
}

std::string random_object_name() {
  thread_local std::random_device random;
  return fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
}

}  // namespace varve
