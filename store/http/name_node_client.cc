#include "store/http/name_node_client.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace varve {
namespace {

using HdfsCause = HdfsError::Cause;

constexpr std::chrono::hours kTokenLife{1};
constexpr std::chrono::minutes kTokenRetry{1};
constexpr std::chrono::minutes kRpcAddressRetry{1};
constexpr std::chrono::seconds kHeartbeatTimeout{2};
// HDFS waits 65 s or more for each silent DataNode of a pipeline, and 8 minutes to send to one.
constexpr std::chrono::minutes kTransferSilenceMax{10};
constexpr int kRedirectsMax = 4;
constexpr std::string_view kWebHdfs = "/webhdfs/v1";

std::string hadoop_user() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> texts{};
  ::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &found);
  return environment_or("HADOOP_USER_NAME", found == nullptr ? "varve" : found->pw_name);
}

HttpRequest for_hadoop(HttpRequest request) {
  request.headers["x-xsrf-header"] = "varve";
  return request;
}

// A NameNode knows its DataNodes by their IPv4 addresses.
std::string as_excluded(CurlClient& http, const std::vector<std::string>& nodes) {
  std::string excluded;
  for (const std::string& node : nodes) {
    std::string name = url_host("http://" + node);
    for (const std::string& address : http.addresses_of(name)) {
      if (address.find(':') != std::string::npos) continue;
      name = address;
      break;
    }
    excluded += (excluded.empty() ? "" : ",") + name;
  }
  return excluded;
}

}  // namespace

HdfsJson parse_answer(Bytes body) {
  return HdfsJson::parse(as_text(body), nullptr, /*allow_exceptions=*/false);
}

const HdfsJson& member_at(const HdfsJson& json, const char* pointer) {
  static const HdfsJson missing;
  const HdfsJson::json_pointer place(pointer);
  return json.contains(place) ? json[place] : missing;
}

std::string text_at(const HdfsJson& json, const char* pointer) {
  const HdfsJson& member = member_at(json, pointer);
  return member.is_string() ? member.get<std::string>() : "";
}

HdfsError error_of_hdfs(const HttpAnswer& answer) {
  const HdfsJson json = parse_answer(answer.body);
  const std::string exception = text_at(json, "/RemoteException/exception");
  const std::string message = printable_line(text_at(json, "/RemoteException/message"));
  // Some exceptions come wrapped in another one.
  const auto names = [&](const char* word) {
    return (exception + message).find(word) != std::string::npos;
  };
  const auto error = [&](ErrorCode code, std::string_view text) {
    const bool hidden = message.empty() || names("oken") || names("delegation");
    return Error(
        code, fmt::format("{} (HTTP {}{}{}{})", text, answer.status, exception.empty() ? "" : " ",
                          printable_line(exception), hidden ? "" : ": " + message));
  };
  if (exception == "FileNotFoundException")
    return Error(ErrorCode::kNotFound, "there is no such file");
  if (exception == "FileAlreadyExistsException")
    return Error(ErrorCode::kExists, "the file exists");
  if (names("StandbyException") || names("ObserverRetryOnActiveException"))
    return Error(ErrorCode::kBusy, "the NameNode is a standby");
  if (names("SafeModeException"))
    return {error(ErrorCode::kIo, "the NameNode is in safe mode"), HdfsError::Cause::kSafeMode};
  if (answer.status == 401 || names("InvalidToken"))
    return error(ErrorCode::kExpired, "HDFS refuses the login");
  if (names("QuotaExceededException")) return error(ErrorCode::kNoSpace, "the quota is used up");
  if (names("AccessControlException") || names("AuthorizationException"))
    return error(ErrorCode::kPermission, "a permission is missing");
  if (names("ParentNotDirectoryException"))
    return error(ErrorCode::kInvalidArgument, "a part of the path is a file");
  if (names("could only be written to") || names("Failed to find datanode"))
    return error(ErrorCode::kIo, "all DataNodes are full or unreachable");
  if (exception.empty()) return error(ErrorCode::kIo, "the answer is not one of WebHDFS");
  return error(ErrorCode::kIo, "HDFS cannot do that now");
}

bool is_about_the_network(const HttpAnswer& answer) {
  constexpr std::array kExceptions = {"UnknownHostException", "NoRouteToHostException",
                                      "ConnectException", "ConnectTimeoutException"};
  return std::ranges::any_of(kExceptions, [&](const char* exception) {
    return as_text(answer.body).find(exception) != std::string_view::npos;
  });
}

NameNodeClient::NameNodeClient(CurlClient& http, const NameNodeAddress& address, bool is_open)
    : http_(http),
      tls_(address.tls),
      is_open_(is_open),
      web_(address.web),
      origin_(fmt::format("{}://{}", tls_ ? "https" : "http", web_)),
      user_("user.name=" + url_escaped(hadoop_user())),
      login_(user_),
      rpc_(address.rpc) {}

// --- The NameNode ---

HdfsResult<HttpAnswer> NameNodeClient::send(HttpRequest request) {
  const bool transfers = request.url.find("op=OPEN") != std::string::npos ||
                         request.url.find("op=CREATE") != std::string::npos;
  ++waiting_;
  Result<HttpAnswer> answer = http_.send(for_hadoop(std::move(request)));
  --waiting_;
  if (!answer) {
    const ErrorCode code = answer.error().code();
    return fail(code == ErrorCode::kPermission ? HdfsCause::kUntrusted : HdfsCause::kNoAnswer, code,
                fmt::format("NameNode {}: {}", web_, answer.error().text()));
  }
  is_silent_ = false;
  if (answer->is_success() || (transfers && answer->status == 307)) return std::move(*answer);
  return std::unexpected(error_of_hdfs(*answer));
}

HdfsResult<HttpAnswer> NameNodeClient::ask(const char* method, const std::string& path,
                                           const HttpFields& query) {
  const std::string url =
      fmt::format("{}{}{}?{}&", origin_, kWebHdfs, url_escaped(path, "/"), url_query(query));
  const HdfsResult<std::string> first = login("");
  TRY_HDFS(first);
  HdfsResult<HttpAnswer> answer = send({.method = method, .url = url + *first});
  if (!has_code(answer, ErrorCode::kExpired)) return answer;
  const HdfsResult<std::string> second = login(*first);
  TRY_HDFS(second);
  return send({.method = method, .url = url + *second});
}

HdfsResult<HttpAnswer> NameNodeClient::read_page(const std::string& path_and_query) {
  return send({.method = "GET", .url = origin_ + path_and_query + "&" + user_, .negotiate = true});
}

// The part of a query that names the user. With Kerberos that is a token, because else the
// NameNode would make a new token for each file.
HdfsResult<std::string> NameNodeClient::login(const std::string& refused) {
  const auto is_good = [&] { return login_ != refused && Steady::now() < login_ends_; };
  std::unique_lock lock(mutex_);
  if (is_good()) return login_;
  lock.unlock();
  const std::unique_lock turn(getting_token_, kHeartbeatTimeout);  // goes on without it
  lock.lock();
  if (is_good()) return login_;
  login_ends_ = std::max(login_ends_, Steady::now() + kTokenRetry);  // a token lasts for a day
  lock.unlock();
  const HdfsResult<HttpAnswer> answer =
      send({.method = "GET",
            .url = fmt::format("{}{}/?op=GETDELEGATIONTOKEN", origin_, kWebHdfs),
            .negotiate = true});
  const std::string token = answer ? text_at(parse_answer(answer->body), "/Token/urlString") : "";
  lock.lock();
  if (!token.empty()) {
    login_ = "delegation=" + url_escaped(token);
    login_ends_ = Steady::now() + kTokenLife;
  }
  if (!token.empty() || login_ != refused) return login_;
  if (!has_code(answer, ErrorCode::kExpired)) TRY_HDFS(answer);
  // A client that has had a token waits for the KDC as for a server that is down.
  return fail(login_.starts_with("delegation=") ? ErrorCode::kIo : ErrorCode::kPermission,
              "the NameNode wants a Kerberos ticket; run kinit, or set KRB5_CLIENT_KTNAME");
}

void NameNodeClient::reroute() {
  if (waiting_ > 0) is_silent_ = true;
  data_nodes_.reroute();
  change_pin(Pin::kFails, Pin::kUntried);
}

HdfsResult<void> NameNodeClient::check_silence() {
  if (!is_silent_ || waiting_ == 0) return {};
  const std::string url = fmt::format("{}{}/?op=GETFILESTATUS&{}", origin_, kWebHdfs, user_);
  if (http_.send(for_hadoop({.method = "GET", .url = url, .silence_max = kHeartbeatTimeout})))
    is_silent_ = false;
  if (!is_silent_) return {};
  return fail(HdfsCause::kNoAnswer, ErrorCode::kBusy, fmt::format("NameNode {} is silent", web_));
}

// --- Its DataNodes ---

HdfsResult<HttpAnswer> NameNodeClient::download(const std::string& path) {
  for (int tries = 0;; ++tries) {
    HdfsResult<HttpAnswer> answer = transfer(path, {{"op", "OPEN"}}, {"GET", {}, "", tries});
    if (!has_cause(answer, HdfsCause::kLeft)) return answer;
  }
}

HdfsResult<HttpAnswer> NameNodeClient::upload(const std::string& path, HttpFields query, Bytes body,
                                              const std::string& object, int tries) {
  query["op"] = "CREATE";
  return transfer(path, query, {"PUT", body, object, tries});
}

HdfsResult<HttpAnswer> NameNodeClient::transfer(const std::string& path, const HttpFields& query,
                                                const Load& load) {
  for (int redirects = 1;; ++redirects) {
    const HdfsResult<HttpAnswer> redirect =
        find_data_node(load.method, path, query, data_nodes_.avoided());
    TRY_HDFS(redirect);
    if (!redirect->location.starts_with(tls_ ? "https://" : "http"))
      return fail(ErrorCode::kIo, "the NameNode names no DataNode, or one without TLS");
    // A NameNode on loopback, such as the end of a tunnel, may name DataNodes on other machines.
    if (!is_open_ && redirect->location.starts_with("http:") &&
        !is_loopback_url(redirect->location))
      return fail(ErrorCode::kInvalidArgument,
                  "over http:// others can read the objects on their way to the DataNode " +
                      url_server(redirect->location) + "; add tls=yes or open=yes to the address");
    HdfsResult<HttpAnswer> answer = ask_data_node(redirect->location, load);
    if (!has_cause(answer, HdfsCause::kUntrusted)) return answer;
    // That DataNode has got no request, and another one may have a good certificate.
    answer.error().cause = HdfsCause::kDataNode;
    if (redirects == kRedirectsMax) return answer;
  }
}

HdfsResult<HttpAnswer> NameNodeClient::find_data_node(const char* method, const std::string& path,
                                                      HttpFields query,
                                                      std::vector<std::string> avoided) {
  for (int redirects = 1; !avoided.empty();) {
    query["excludedatanodes"] = as_excluded(http_, avoided);
    HdfsResult<HttpAnswer> answer = ask(method, path, query);
    if (has_code(answer, ErrorCode::kIo) && has_cause(answer, HdfsCause::kNameNode)) {
      avoided.resize(avoided.size() > 1 ? 1 : 0);  // there may be no other one
      continue;
    }
    // The NameNode may know a DataNode by another address, or several by the same one.
    if (!answer || std::ranges::count(avoided, url_server(answer->location)) == 0 ||
        ++redirects > kRedirectsMax)
      return answer;
  }
  query.erase("excludedatanodes");
  return ask(method, path, query);
}

HdfsResult<HttpAnswer> NameNodeClient::ask_data_node(const std::string& location,
                                                     const Load& load) {
  const std::string url = pinned(location);
  const std::string node = url_server(url);
  DataNodes::Transfer under_way(data_nodes_, node, load.object);
  bool is_left = false;
  bool is_overtaken = false;
  HttpRequest request{
      .method = load.method, .url = url, .body = load.body, .silence_max = kTransferSilenceMax};
  // The bytes wait for the 100. So an upload that is left blocks no thread of the DataNode later.
  const bool holds_back = !load.body.empty() && has_seen_a_100_;
  if (holds_back) request.headers["expect"] = "100-continue";
  request.takes_status = [&](long status) {
    if (status == 100) has_seen_a_100_ = true;
    is_overtaken = !under_way.accept() && holds_back && status == 100;
    return !is_overtaken;
  };
  request.gives_up = [&] { return is_left = under_way.should_leave(load.tries); };
  Result<HttpAnswer> answer = http_.send(for_hadoop(std::move(request)));
  if (is_left) data_nodes_.note_left(node);
  if (is_left || is_overtaken)
    return fail(HdfsCause::kLeft, ErrorCode::kIo, "the request was left");
  if (answer && answer->is_success()) {
    if (url != location) pin_ = Pin::kWorks;
    return std::move(*answer);
  }
  if (url == location) change_pin(Pin::kFails, Pin::kUntried);
  if (!answer && under_way.is_accepted()) {
    return fail(HdfsCause::kDataNode, ErrorCode::kIo,
                "a DataNode has begun the transfer, and HDFS has not finished it: " +
                    answer.error().text());
  }
  if (!answer) {
    data_nodes_.note_failure(node);
    const std::string text = fmt::format("DataNode {}: {}", node, answer.error().text());
    if (answer.error().code() == ErrorCode::kPermission)
      return fail(HdfsCause::kUntrusted, ErrorCode::kPermission, text);
    return fail(HdfsCause::kDataNode, ErrorCode::kIo, text);
  }
  // The DataNode may know the NameNode by another address.
  if (url != location && is_about_the_network(*answer)) change_pin(Pin::kUntried, Pin::kFails);
  const Error error = error_of_hdfs(*answer).error;
  if (error.code() != ErrorCode::kIo && error.code() != ErrorCode::kBusy &&
      error.code() != ErrorCode::kExpired)
    return fail(HdfsCause::kDataNode, error.code(), error.text());
  data_nodes_.note_failure(node);
  return fail(HdfsCause::kDataNode, ErrorCode::kIo,
              fmt::format("{}, as DataNode {} reports", error.text(), node));
}

// A DataNode that is given a name service tries its NameNodes in their order, and waits long for
// a silent standby. So it gets the NameNode that has just answered.
std::string NameNodeClient::pinned(std::string url) {
  constexpr std::string_view kField = "namenoderpcaddress=";
  if (url.find(kField) == std::string::npos) return url;
  const std::size_t begin = url.find(kField) + kField.size();
  const std::string named = url.substr(begin, url.find('&', begin) - begin);
  if (named.find_first_of(":%") != std::string::npos || pin_ == Pin::kFails) return url;
  const std::string rpc = rpc_address();
  return rpc.empty() ? url : url.replace(begin, named.size(), url_escaped(rpc, ":"));
}

// Empty: the NameNode does not tell it.
std::string NameNodeClient::rpc_address() {
  std::unique_lock lock(mutex_);
  if (!rpc_.empty() || Steady::now() < next_rpc_question_) return rpc_;
  lock.unlock();
  const HdfsResult<HttpAnswer> status =
      read_page("/jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus");
  const std::string told =
      status ? text_at(parse_answer(status->body), "/beans/0/HostAndPort") : "";
  lock.lock();
  if (!has_cause(status, HdfsCause::kNoAnswer))
    next_rpc_question_ = Steady::now() + kRpcAddressRetry;
  if (!told.empty() && !told.starts_with("0.0.0.0:")) rpc_ = told;
  return rpc_;
}

}  // namespace varve
