// The answers and errors of WebHDFS.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "store/http/http_client.h"

namespace varve {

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
using HdfsResult = tl::expected<T, HdfsError>;

// As TRY, for an HdfsResult.
#define TRY_HDFS(expression)                                  \
  do {                                                        \
    if (const auto& try_result = (expression); !try_result)   \
      return ::tl::unexpected<HdfsError>(try_result.error()); \
  } while (false)

inline tl::unexpected<HdfsError> fail(HdfsError::Cause cause, ErrorCode code, std::string text) {
  return tl::unexpected<HdfsError>({Error(code, std::move(text)), cause});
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

}  // namespace varve
