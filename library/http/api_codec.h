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

#include "base/http/http_response.h"
#include "library/json/record_printer.h"
#include "library/query/answer_budget.h"
#include "varve/query.h"
#include "varve/submission.h"

namespace varve {

enum class ApiRoute : std::uint8_t {
  kSubmit,
  kQuery,
  kCall,
  kMaps,
  kRecords,
  kChanges,
  kOpenApi,
  kUnknown
};

inline constexpr std::array<std::string_view, 7> kApiPaths{
    "/v1/submit",  "/v1/query",   "/v1/call",        "/v1/maps",
    "/v1/records", "/v1/changes", "/v1/openapi.json"};
// Varve itself answers such a request, and no function of the program does.
inline bool reads_state(ApiRoute route) {
  return route >= ApiRoute::kMaps && route <= ApiRoute::kChanges;
}
inline bool only_reads(ApiRoute route) {
  return route == ApiRoute::kQuery || reads_state(route);
}

inline constexpr std::size_t kApiBodyLevelsMax = 100;
// Of the message that a body becomes. Three bytes of JSON can stand for a struct of any size.
inline constexpr std::size_t kApiMessageBytesMax = 16U << 20;
// The code of a write or an answer that has found no room. The client gets kBusy, with the status
// 429.
inline constexpr ErrorCode kApiNoRoom = ErrorCode::kLocked;
inline constexpr std::size_t kApiClientBytesMax = 128;
inline constexpr std::size_t kApiKeyBytesMax = 255;
inline constexpr std::uint32_t kApiWaitSeconds = 30;
inline constexpr std::uint32_t kApiWaitSecondsMax = 300;
inline constexpr std::chrono::seconds kApiChangeWait{10};

// The types of one route. Without `request` it takes and gives plain bytes.
struct ApiTypes {
  std::unique_ptr<CompiledSchema> schema;
  std::optional<RecordPrinter> request;
  std::optional<RecordPrinter> answer;
};

struct ApiInput {
  ApiRoute route = ApiRoute::kSubmit;
  std::string_view parameters;             // after the '?'
  std::optional<std::string_view> client;  // the header Varve-Client
  std::optional<std::string_view> number;  // Varve-Number
  std::string_view peer;                   // the caller's name
  std::string_view body;
  std::optional<std::string_view> key{};         // Idempotency-Key
  std::optional<std::string_view> since{};       // Varve-Since
  std::optional<std::string_view> heartbeats{};  // Varve-Heartbeats
  TxId applied{};                                // by this replica
};

struct ApiRequest {
  std::string peer;
  std::string bytes;
  std::optional<SubmissionId> id;
  std::optional<Error> unfit;  // of a numbered write's body; a repeat gets its reply all the same
  Freshness wanted;
  std::uint64_t tag = 0;  // 0: it does not wait
  std::chrono::seconds wait{kApiWaitSeconds};
  // The interim responses that the client wants while a query or a call runs.
  std::chrono::milliseconds heartbeat_interval{0};
  std::uint32_t heartbeats = 0;
  bool is_of_state = false;  // `bytes` are a state_wire::Question
};

struct ApiAnswer : Answer {
  // NOLINTNEXTLINE(google-explicit-constructor): most answers are no more than that
  ApiAnswer(Answer answer = {}, bool repeats = false)
      : Answer(std::move(answer)), is_repeat(repeats) {}
  bool is_repeat;
  std::shared_ptr<SharedAnswer> large;  // if it is set, the base has only the txid
};

using ApiResponse = HttpResponse;

// With the status that fits the error's code, unless one is given. `is_in_doubt`: the request may
// have taken effect, whatever the error is.
ApiResponse api_error(const Error& error, unsigned status = 0, bool is_in_doubt = false);

// The 422 for a request whose Idempotency-Key belongs to another body, as the IETF's draft has it.
// nullopt: the request has no key, or `result` says something else.
std::optional<ApiResponse> refusal_of_reused_key(const ApiRequest& request,
                                                 const Result<ApiAnswer>& result);

// The journal from which a replica answers.
struct ApiJournal {
  Uuid namespace_id;
  std::uint64_t lineage = 0;

  // Varve-Journal and Varve-Lineage, for each response.
  std::string headers() const;
  // Compares the values of the same headers in a request. Errors: kForeign: the request demands
  // another journal or lineage; kInvalidArgument: a value is malformed.
  Result<void> check(const std::optional<std::string>& wanted_journal,
                     const std::optional<std::string>& wanted_lineage) const;
};

class ApiCodec {
 public:
  // The schemas of transactions, queries and calls.
  static Result<ApiCodec> of(const std::array<SchemaInfo, 3>& schemas);

  // Precondition of both: the route takes a body. Errors: kInvalidArgument names the field;
  // kTooLarge.
  Result<ApiRequest> decode(const ApiInput& input) const;
  ApiResponse encode(ApiRoute route, Result<ApiAnswer> result, bool is_numbered = false) const;
  const std::string& open_api() const { return open_api_; }

 private:
  std::array<ApiTypes, 3> types_;
  std::string open_api_;
};

}  // namespace varve
