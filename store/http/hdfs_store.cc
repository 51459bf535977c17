// The back end for hdfs://, through WebHDFS.
//
// A new file has its name before its content. So an object is written as a draft in tmp/, and then
// renamed. A NameNode shows a rename before its edit log has it, and answers reads when another one
// has taken over. So a read that must be durable or fresh first writes to that log, by SETTIMES.
#include <fmt/format.h>
#include <netdb.h>
#include <pwd.h>
#include <unistd.h>

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "base/bytes.h"
#include "base/result.h"
#include "store/http/hadoop_conf.h"
#include "store/http/http_client.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;
using Steady = std::chrono::steady_clock;

constexpr auto kTokenLife = 1h;
// A NameNode still sends clients to a DataNode for about this long after its death.
constexpr auto kDataNodeAvoided = 10min;
// The writer of an older draft is taken for dead. If it lives, its call ends with kIo.
constexpr std::chrono::seconds kDraftAgeMax = 15min;
constexpr auto kRpcAddressRetry = 1min;
constexpr std::string_view kDataNode = "DataNode ";
constexpr std::string_view kAddressHint =
    "; name the NameNode's HTTP port, with tls=yes for HTTPS, or set HADOOP_CONF_DIR";

Json parse_answer(Bytes body) {
  return Json::parse(as_text(body), nullptr, /*allow_exceptions=*/false);
}

// Null when the document has no such member.
const Json& member_at(const Json& json, const char* pointer) {
  static const Json missing;
  const Json::json_pointer place(pointer);
  return json.contains(place) ? json[place] : missing;
}

std::string text_at(const Json& json, const char* pointer) {
  const Json& member = member_at(json, pointer);
  return member.is_string() ? member.get<std::string>() : "";
}

template <typename T>
bool has_code(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

// kBusy: ask another NameNode. kExpired: get a new token.
Error error_of_hdfs(const HttpAnswer& answer) {
  const Json json = parse_answer(answer.body);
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
  if (exception == "FileNotFoundException") return {ErrorCode::kNotFound, "there is no such file"};
  if (exception == "FileAlreadyExistsException") return {ErrorCode::kExists, "the file exists"};
  if (names("StandbyException") || names("ObserverRetryOnActiveException"))
    return {ErrorCode::kBusy, "the NameNode is a standby"};
  if (answer.status == 401 || names("InvalidToken"))
    return error(ErrorCode::kExpired, "HDFS refuses the login");
  if (names("QuotaExceededException")) return error(ErrorCode::kNoSpace, "the quota is used up");
  if (names("AccessControlException") || names("AuthorizationException"))
    return error(ErrorCode::kPermission, "a right is missing");
  if (names("ParentNotDirectoryException"))
    return error(ErrorCode::kInvalidArgument, "a part of the path is a file");
  if (names("could only be written to") || names("Failed to find datanode"))
    return error(ErrorCode::kIo, "all DataNodes are full or away");
  if (exception.empty()) return error(ErrorCode::kIo, "the answer is not one of WebHDFS");
  return error(ErrorCode::kIo, "HDFS cannot do that now");
}

std::string hadoop_user() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> texts{};
  ::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &found);
  return environment_or("HADOOP_USER_NAME", found == nullptr ? "varve" : found->pw_name);
}

// A NameNode knows its DataNodes by their IP addresses.
std::string ip_address_of(const std::string& host) {
  const addrinfo wanted{.ai_family = AF_INET};
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) return host;
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0,
                NI_NUMERICHOST);
  ::freeaddrinfo(found);
  return text.data();
}

// The requests to one NameNode and to its DataNodes. No URL may reach an error: it holds the token.
class NameNodeClient {
 public:
  NameNodeClient(CurlClient& http, const NameNodeAddress& address)
      : http_(http),
        tls_(address.tls),
        origin_(fmt::format("{}://{}", tls_ ? "https" : "http", address.web)),
        base_(origin_ + "/webhdfs/v1"),
        rpc_(address.rpc) {}

  Result<HttpAnswer> ask(const char* method, const std::string& path, const HttpFields& query) {
    const std::string url = base_ + url_escaped(path, "/") + "?" + url_query(query) + "&";
    ASSIGN_OR_RETURN(const std::string first, login(""));
    Result<HttpAnswer> answer = send({.method = method, .url = url + first});
    if (!has_code(answer, ErrorCode::kExpired)) return answer;
    ASSIGN_OR_RETURN(const std::string second, login(first));
    return send({.method = method, .url = url + second});
  }

  // For CREATE and OPEN: asks the NameNode, and then the DataNode that it names.
  Result<HttpAnswer> transfer(const char* method, const std::string& path, const HttpFields& query,
                              Bytes body) {
    ASSIGN_OR_RETURN(HttpAnswer redirect, find_data_node(method, path, query));
    if (!redirect.location.starts_with(tls_ ? "https://" : "http"))
      return fail(ErrorCode::kIo, "the NameNode names no DataNode, or one without TLS");
    const std::string url = pinned(redirect.location);
    Result<HttpAnswer> answer = send({.method = method, .url = url, .body = body});
    if (answer && !answer->is_success()) answer = fail(error_of_hdfs(*answer));
    if (!answer && is_untrusted_server(answer.error()))
      return fail(answer.error().within(fmt::format("{}{}", kDataNode, url_host(url))));
    if (!has_code(answer, ErrorCode::kBusy) && !has_code(answer, ErrorCode::kIo)) return answer;
    if (url != redirect.location) try_the_name_service();
    const std::string host = url_host(redirect.location);
    const std::string ip_address = ip_address_of(host);
    const std::lock_guard lock(mutex_);
    avoided_[ip_address] = Steady::now() + kDataNodeAvoided;
    return fail(ErrorCode::kIo, fmt::format("{}{}: {}", kDataNode, host, answer.error().text()));
  }

 private:
  // A DataNode that is given a name service tries its NameNodes in their order, and waits long for
  // a silent standby. So it gets the NameNode that has just answered.
  std::string pinned(std::string url) {
    constexpr std::string_view kField = "namenoderpcaddress=";
    if (url.find(kField) == std::string::npos) return url;
    const std::size_t begin = url.find(kField) + kField.size();
    const std::string named = url.substr(begin, url.find('&', begin) - begin);
    if (named.find_first_of(":%") != std::string::npos || skips_a_pin_.exchange(false)) return url;
    const std::string rpc = rpc_address();
    return rpc.empty() ? url : url.replace(begin, named.size(), url_escaped(rpc, ":"));
  }
  // The DataNode may know the NameNode by another address.
  void try_the_name_service() { skips_a_pin_ = true; }

  // Empty: the NameNode does not tell it.
  std::string rpc_address() {
    std::unique_lock lock(mutex_);
    if (!rpc_.empty() || Steady::now() < next_rpc_question_) return rpc_;
    lock.unlock();
    const Result<HttpAnswer> status =
        send({.method = "GET",
              .url = origin_ + "/jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus",
              .negotiate = true});
    const std::string told =
        status ? text_at(parse_answer(status->body), "/beans/0/HostAndPort") : "";
    lock.lock();
    next_rpc_question_ = Steady::now() + kRpcAddressRetry;
    if (!told.starts_with("0.0.0.0:")) rpc_ = told;
    return rpc_;
  }

  Result<HttpAnswer> send(HttpRequest request) {
    request.headers["x-xsrf-header"] = "varve";
    ASSIGN_OR_RETURN(HttpAnswer answer, http_.send(request));
    const bool transfers = request.url.find("op=OPEN") != std::string::npos ||
                           request.url.find("op=CREATE") != std::string::npos;
    if (answer.is_success() || (transfers && answer.status == 307)) return answer;
    return fail(error_of_hdfs(answer));
  }

  Result<HttpAnswer> find_data_node(const char* method, const std::string& path,
                                    const HttpFields& query) {
    std::unique_lock lock(mutex_);
    std::erase_if(avoided_, [](const auto& node) { return node.second < Steady::now(); });
    std::string nodes;
    for (const auto& [node, until] : avoided_) nodes += (nodes.empty() ? "" : ",") + node;
    lock.unlock();
    if (!nodes.empty()) {
      HttpFields choosy = query;
      choosy["excludedatanodes"] = nodes;
      Result<HttpAnswer> answer = ask(method, path, choosy);
      if (!has_code(answer, ErrorCode::kIo)) return answer;
      const std::lock_guard again(mutex_);
      avoided_.clear();  // there may be no other one
    }
    return ask(method, path, query);
  }

  // The part of a query that names the user. With Kerberos that is a token, because else the
  // NameNode would make a new token for each file.
  Result<std::string> login(const std::string& refused) {
    const std::lock_guard lock(login_mutex_);
    if (login_ != refused && Steady::now() < login_ends_) return login_;
    const Result<HttpAnswer> answer =
        send({.method = "GET", .url = base_ + "/?op=GETDELEGATIONTOKEN", .negotiate = true});
    const std::string token = answer ? text_at(parse_answer(answer->body), "/Token/urlString") : "";
    if (!token.empty()) {
      login_ = "delegation=" + url_escaped(token);
      login_ends_ = Steady::now() + kTokenLife;
    } else if (login_ != refused) {
      login_ends_ = Steady::now() + 1min;  // the old token lasts for a day
    } else if (!answer && !has_code(answer, ErrorCode::kExpired)) {
      return fail(answer.error());
    } else {
      // Who has had a token waits for the KDC as for a server that is down.
      return fail(login_.starts_with("delegation=") ? ErrorCode::kIo : ErrorCode::kPermission,
                  "the NameNode wants a Kerberos ticket; run kinit, or set KRB5_CLIENT_KTNAME");
    }
    return login_;
  }

  CurlClient& http_;
  const bool tls_;
  const std::string origin_;
  const std::string base_;
  std::atomic<bool> skips_a_pin_{false};

  std::mutex login_mutex_;
  std::string login_ = "user.name=" + url_escaped(hadoop_user());
  Steady::time_point login_ends_ = Steady::time_point::max();

  std::mutex mutex_;
  std::map<std::string, Steady::time_point> avoided_;  // DataNodes, and until when
  std::string rpc_;
  Steady::time_point next_rpc_question_ = Steady::time_point::min();
};

class HdfsStore final : public Store {
 public:
  using Names = std::vector<std::string>;

  HdfsStore(StoreAddress address, const std::vector<NameNodeAddress>& nodes)
      : address_(std::move(address)) {
    for (const NameNodeAddress& node : nodes)
      nodes_.push_back(std::make_unique<NameNodeClient>(http_, node));
  }

  StoreTraits traits() const override { return kHdfsTraits; }

  Result<void> create(const std::string& name, Bytes bytes) override {
    return call<void>("creating", name,
                      [&](NameNodeClient& node) { return put(node, name, bytes, "NONE"); });
  }
  Result<void> overwrite(const std::string& name, Bytes bytes) override {
    return call<void>("writing", name,
                      [&](NameNodeClient& node) { return put(node, name, bytes, "OVERWRITE"); });
  }
  Result<StoreBytes> get(const std::string& name, StoreRead read) override {
    return call<StoreBytes>("reading", name, [&](NameNodeClient& node) -> Result<StoreBytes> {
      if (read == StoreRead::kFresh) TRY(prove_active(node));
      if (read != StoreRead::kAny) TRY(set_time(node, path_of(name)));
      Result<HttpAnswer> answer = node.transfer("GET", path_of(name), {{"op", "OPEN"}}, {});
      if (answer) return std::move(answer->body);
      // The DataNode may have asked another NameNode.
      if (read == StoreRead::kFresh && has_code(answer, ErrorCode::kNotFound))
        return fail(ErrorCode::kIo, "the file went away while it was read");
      return fail(answer.error());
    });
  }
  Result<Names> list(const std::string& folder, const std::string& after) override {
    return call<Names>("listing", folder, [&](NameNodeClient& node) {
      Result<Names> names =
          prove_active(node).and_then([&] { return list_pages(node, folder, after); });
      return has_code(names, ErrorCode::kNotFound) ? Names() : names;
    });
  }
  Result<void> remove(const std::string& name) override {
    return call<void>("removing", name, [&](NameNodeClient& node) { return erase(node, name); });
  }
  void cancel() override { http_.cancel(); }
  // Connections to DataNodes come and go, so only a NameNode that fails counts.
  std::uint64_t reconnects() const override { return reconnects_; }

 private:
  std::string path_of(const std::string& name) const { return address_.path + "/" + name; }

  // All requests of `work` go to one NameNode. The next one is asked only if `work` had no effect.
  template <typename T, typename Work>
  Result<T> call(const char* doing, const std::string& name, const Work& work) {
    std::string reasons;
    std::size_t untrusted = 0;
    const std::size_t first = active_;
    for (std::size_t step = 0; step < nodes_.size(); ++step) {
      const std::size_t number = (first + step) % nodes_.size();
      Result<T> result = work(*nodes_[number]);
      const bool is_untrusted = !result && is_untrusted_server(result.error());
      const bool passed_over = has_code(result, ErrorCode::kBusy) || is_untrusted;
      const bool failed = has_code(result, ErrorCode::kIo) || has_code(result, ErrorCode::kExpired);
      // This NameNode has done its part when a DataNode fails.
      if ((!passed_over && !failed) || result.error().text().starts_with(kDataNode)) {
        active_ = number;
        if (failed) ++reconnects_;
        has_answered_ = true;
        return in_store(address_, doing, name, std::move(result));
      }
      active_ = (number + 1) % nodes_.size();
      ++reconnects_;
      untrusted += is_untrusted ? 1 : 0;
      reasons += (reasons.empty() ? "" : "; ") + result.error().text();
      if (!passed_over) break;
    }
    if (untrusted == nodes_.size())
      return in_store<T>(address_, doing, name, fail(ErrorCode::kPermission, reasons));
    if (!has_answered_) reasons += kAddressHint;
    return in_store<T>(address_, doing, name, fail(ErrorCode::kIo, reasons));
  }

  static Result<void> set_time(NameNodeClient& node, const std::string& path) {
    const std::string now_ms = std::to_string(std::time(nullptr) * 1000);
    TRY(node.ask("PUT", path, {{"op", "SETTIMES"}, {"modificationtime", now_ms}}));
    return ok();
  }

  Result<void> prove_active(NameNodeClient& node) {
    const bool had_root = has_root_;
    Result<void> proved = set_time(node, address_.path);
    if (proved) has_root_ = true;
    if (had_root && has_code(proved, ErrorCode::kNotFound))
      return fail(ErrorCode::kIo, "the directory was removed, or this NameNode is out of date");
    return proved;
  }

  Result<void> erase(NameNodeClient& node, const std::string& name) const {
    TRY(node.ask("DELETE", path_of(name), {{"op", "DELETE"}}));
    return ok();
  }

  Result<Names> list_pages(NameNodeClient& node, const std::string& folder,
                           std::string after) const {
    const Error broken(ErrorCode::kIo, "the answer is not a whole listing of WebHDFS");
    Names names;
    while (true) {
      HttpFields query = {{"op", "LISTSTATUS_BATCH"}};
      if (!after.empty()) query["startAfter"] = after;
      ASSIGN_OR_RETURN(const HttpAnswer answer, node.ask("GET", path_of(folder), query));
      const Json page = parse_answer(answer.body);
      const Json& files =
          member_at(page, "/DirectoryListing/partialListing/FileStatuses/FileStatus");
      if (!files.is_array()) return fail(broken);
      for (const Json& file : files) {
        names.push_back(text_at(file, "/pathSuffix"));
        if (names.back() <= after) return fail(broken);
        after = names.back();
      }
      if (member_at(page, "/DirectoryListing/remainingEntries") == 0) return names;
      if (files.empty()) return fail(broken);
    }
  }

  // A directory that HDFS makes by itself is open to all.
  Result<void> make_directory(NameNodeClient& node, const std::string& path) {
    std::unique_lock lock(mutex_);
    if (made_.contains(path)) return ok();
    lock.unlock();
    const Result<HttpAnswer> made =
        node.ask("PUT", path, {{"op", "MKDIRS"}, {"permission", "700"}});
    if (has_code(made, ErrorCode::kExists))
      return fail(ErrorCode::kInvalidArgument, path + " is a file");
    TRY(made);
    has_root_ = true;
    lock.lock();
    made_.insert(path);
    return ok();
  }

  Result<void> remove_old_drafts(NameNodeClient& node) {
    const Steady::time_point now = Steady::now();
    if (now < next_sweep_.load()) return ok();
    next_sweep_ = now + kDraftAgeMax;
    ASSIGN_OR_RETURN(const Names drafts, list_pages(node, "tmp", ""));
    const std::string oldest = draft_prefix(std::time(nullptr) - kDraftAgeMax.count());
    for (const std::string& draft : drafts)
      if (draft.starts_with("draft-") && draft < oldest) TRY(erase(node, "tmp/" + draft));
    return ok();
  }

  static std::string draft_prefix(std::time_t made) { return fmt::format("draft-{:012}-", made); }

  Result<void> write_and_rename(NameNodeClient& node, const std::string& draft,
                                const std::string& path, Bytes bytes, const char* rename_option) {
    TRY(remove_old_drafts(node));
    // Without sync_block a DataNode does not sync the file.
    const Result<HttpAnswer> written = node.transfer(
        "PUT", path_of(draft),
        {{"op", "CREATE"}, {"createflag", "create,sync_block"}, {"permission", "600"}}, bytes);
    if (has_code(written, ErrorCode::kExists))
      return fail(ErrorCode::kIo, "the request for a draft arrived twice");
    TRY(written);
    // A server that ignores the option answers {"boolean":false} to each failure.
    ASSIGN_OR_RETURN(
        const HttpAnswer renamed,
        node.ask("PUT", path_of(draft),
                 {{"op", "RENAME"}, {"destination", path}, {"renameoptions", rename_option}}));
    if (renamed.body.empty()) return ok();
    return fail(ErrorCode::kInvalidArgument, "the server ignores renameoptions; name a NameNode");
  }

  Result<void> put(NameNodeClient& node, const std::string& name, Bytes bytes,
                   const char* rename_option) {
    const std::string path = path_of(name);
    for (const std::string& directory :
         {address_.path, path_of("tmp"), path.substr(0, path.rfind('/'))})
      TRY(make_directory(node, directory));
    const std::string draft = "tmp/" + draft_prefix(std::time(nullptr)) + random_object_name();
    Result<void> done = write_and_rename(node, draft, path, bytes, rename_option);
    if (done || has_code(done, ErrorCode::kIo) || has_code(done, ErrorCode::kBusy)) return done;
    // A draft that stays here goes with remove_old_drafts().
    [[maybe_unused]] const Result<void> erased = erase(node, draft);
    if (!has_code(done, ErrorCode::kNotFound)) return done;
    const std::lock_guard lock(mutex_);
    made_.clear();
    return fail(ErrorCode::kIo, "the draft or a directory went away");
  }

  const StoreAddress address_;
  CurlClient http_;
  std::vector<std::unique_ptr<NameNodeClient>> nodes_;
  std::atomic<std::size_t> active_{0};  // the NameNode to ask first
  std::atomic<std::uint64_t> reconnects_{0};
  std::atomic<bool> has_answered_{false};
  std::atomic<bool> has_root_{false};  // the journal's directory was seen
  std::atomic<Steady::time_point> next_sweep_{Steady::time_point::min()};
  std::mutex mutex_;
  std::set<std::string> made_;  // under mutex_; directories
};

}  // namespace

Result<std::shared_ptr<Store>> open_hdfs_store(const StoreAddress& address) {
  ASSIGN_OR_RETURN(const std::vector<NameNodeAddress> nodes, find_name_nodes(address));
  return std::make_shared<HdfsStore>(address, nodes);
}

}  // namespace varve
