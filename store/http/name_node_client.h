// The requests to one NameNode and to its DataNodes.
//
// Owns:    the login, and what is known of this NameNode's silence and of the DataNodes.
// Threads: any, several at once. No request waits long for another one, which may hang.
// Errors:  no URL may reach an error, because it holds the token.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/http/data_nodes.h"
#include "store/http/hadoop_conf.h"
#include "store/http/http_client.h"

namespace varve {

// The answers and errors of WebHDFS.
//
// The code says what has become of the request. kBusy: it had no effect, so ask another NameNode.
// kExpired: get a new token.
struct HdfsError {
  enum class Cause : std::uint8_t {
    kNameNode,   // it has answered
    kSafeMode,   // it has answered that it takes no changes now
    kNoAnswer,   // from the NameNode
    kUntrusted,  // the NameNode's certificate
    kDataNode,   // the NameNode has done its part
    kLeft,       // a DataNode has not accepted the request soon enough; try again at once
  };

  HdfsError(Error what, Cause why = Cause::kNameNode) : error(std::move(what)), cause(why) {}

  Error error;
  Cause cause;
};

template <typename T>
using HdfsResult = std::expected<T, HdfsError>;

// As TRY, for an HdfsResult.
#define TRY_HDFS(expression)                                 \
  do {                                                       \
    if (const auto& try_result = (expression); !try_result)  \
      return std::unexpected<HdfsError>(try_result.error()); \
  } while (false)

inline std::unexpected<HdfsError> fail(HdfsError::Cause cause, ErrorCode code, std::string text) {
  return std::unexpected<HdfsError>({Error(code, std::move(text)), cause});
}

template <typename T>
bool has_code(const HdfsResult<T>& result, ErrorCode code) {
  return !result && result.error().error.code() == code;
}

template <typename T>
bool has_cause(const HdfsResult<T>& result, HdfsError::Cause cause) {
  return !result && result.error().cause == cause;
}

// Of an answer that is no success.
HdfsError error_of_hdfs(const HttpAnswer& answer);
// True when a DataNode answers that it cannot connect to the NameNode.
bool is_about_the_network(const HttpAnswer& answer);

using HdfsJson = nlohmann::json;

// Broken bytes give a document without members.
HdfsJson parse_answer(Bytes body);
// Null when the document has no such member.
const HdfsJson& member_at(const HdfsJson& json, const char* pointer);
std::string text_at(const HdfsJson& json, const char* pointer);

class NameNodeClient {
 public:
  // `is_open`: objects may cross the network in clear text.
  NameNodeClient(CurlClient& http, const NameNodeAddress& address, bool is_open);

  HdfsResult<HttpAnswer> ask(const char* method, const std::string& path, const HttpFields& query);
  // These two ask the NameNode, and then the DataNode that it names. DataNodes explains `object`,
  // and when a request is left.
  HdfsResult<HttpAnswer> download(const std::string& path);
  HdfsResult<HttpAnswer> upload(const std::string& path, HttpFields query, Bytes body,
                                const std::string& object, int tries);
  // A page beside WebHDFS, such as "/jmx?qry=...".
  HdfsResult<HttpAnswer> read_page(const std::string& path_and_query);

  // If requests wait for the NameNode now, it counts as silent until its next answer.
  void reroute();
  bool is_silent() const { return is_silent_; }
  // While requests wait for a silent NameNode, gives it a short time for a sign of life.
  // Errors: kBusy.
  HdfsResult<void> check_silence();

  std::optional<DataNodes::Upload> accepted_upload(const std::string& object) {
    return data_nodes_.accepted_upload(object);
  }
  bool has_stalled_uploads() { return data_nodes_.has_stalled_uploads(); }

 private:
  using Steady = std::chrono::steady_clock;
  // What is known of the DataNodes' way to rpc_.
  enum class Pin : std::uint8_t { kUntried, kWorks, kFails };
  struct Load {
    const char* method;
    Bytes body;
    std::string object;
    int tries;
  };

  HdfsResult<HttpAnswer> send(HttpRequest request);
  HdfsResult<std::string> login(const std::string& refused);
  HdfsResult<HttpAnswer> transfer(const std::string& path, const HttpFields& query,
                                  const Load& load);
  HdfsResult<HttpAnswer> find_data_node(const char* method, const std::string& path,
                                        HttpFields query, std::vector<std::string> avoided);
  HdfsResult<HttpAnswer> ask_data_node(const std::string& location, const Load& load);
  std::string pinned(std::string url);
  void change_pin(Pin from, Pin to) { pin_.compare_exchange_strong(from, to); }
  std::string rpc_address();

  CurlClient& http_;
  const bool tls_;
  const bool is_open_;
  const std::string web_;
  const std::string origin_;
  const std::string user_;  // as a part of a query
  DataNodes data_nodes_;
  std::atomic<unsigned> waiting_{0};  // requests to the NameNode
  std::atomic<bool> is_silent_{false};
  std::atomic<bool> has_seen_a_100_{false};
  std::atomic<Pin> pin_{Pin::kUntried};
  std::timed_mutex getting_token_;

  std::mutex mutex_;  // for all below
  std::string login_;
  Steady::time_point login_ends_ = Steady::time_point::max();
  std::string rpc_;
  Steady::time_point next_rpc_question_ = Steady::time_point::min();
};

}  // namespace varve
