#include "store/http/webhdfs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace varve {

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

}  // namespace varve
