// Turns the requests of the HTTP interface into bytes for the replica, and its results into
// responses: docs/reference/http.md. It does no I/O, and trusts no input.
//
// Threads: one at a time.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "library/json/record_printer.h"
#include "varve/query.h"
#include "varve/submission.h"

namespace varve {

enum class ApiRoute : std::uint8_t { kSubmit, kQuery, kCall, kOpenApi };

inline constexpr std::array<std::string_view, 4> kApiPaths{"/v1/submit", "/v1/query", "/v1/call",
                                                           "/v1/openapi.json"};
inline constexpr std::size_t kApiBodyBytesMax = 1U << 20;
inline constexpr std::size_t kApiBodyLevelsMax = 100;
inline constexpr std::size_t kApiClientBytesMax = 128;
inline constexpr std::uint32_t kApiWaitSeconds = 30;
inline constexpr std::uint32_t kApiWaitSecondsMax = 300;

// The types of one route. Without `request` it takes and gives plain bytes.
struct ApiTypes {
  std::unique_ptr<CompiledSchema> schema;
  std::optional<capnp::StructSchema> request;
  std::optional<RecordPrinter> answer;
};

struct ApiInput {
  ApiRoute route = ApiRoute::kSubmit;
  std::string_view parameters;             // after the '?'
  std::optional<std::string_view> client;  // the header Varve-Client
  std::optional<std::string_view> number;  // Varve-Number
  std::string_view peer;                   // the name in the certificate
  std::string_view body;
};

struct ApiRequest {
  std::string bytes;
  std::optional<SubmissionId> id;
  Freshness wanted;
  std::uint64_t tag = 0;  // 0: it does not wait
  std::chrono::seconds wait{kApiWaitSeconds};
};

struct ApiResponse {
  unsigned status = 200;
  std::string body;
  std::optional<Answer> plain{};  // the body is its data, and headers have the rest
  const char* allowed = nullptr;  // the right method
};

// With the status that fits the error's code, unless one is given.
ApiResponse api_error(const Error& error, unsigned status = 0);
std::string tag_text(const Answer& answer);

class ApiCodec {
 public:
  // The schemas of transactions, queries and calls.
  static Result<ApiCodec> of(const std::array<SchemaInfo, 3>& schemas);

  // Precondition of both: the route is not kOpenApi. Errors: kInvalidArgument names the field.
  Result<ApiRequest> decode(const ApiInput& input) const;
  ApiResponse encode(ApiRoute route, Result<Answer> result) const;
  const std::string& open_api() const { return open_api_; }

 private:
  std::array<ApiTypes, 3> types_;
  std::string open_api_;
};

}  // namespace varve
