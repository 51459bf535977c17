#include "library/http/api_codec.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/txid_limit.h"
#include "library/http/open_api.h"
#include "library/http/state_question.h"
#include "library/json/json_element.h"
#include "library/json/record_builder.h"
#include "library/json/reply_json.h"
#include "library/state/submit/idempotency_keys.h"
#include "library/state_reads/state_json.h"

namespace varve {
namespace {

std::unexpected<Error> bad_field(std::string_view name, std::string_view expected) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: expected {}", name.substr(0, 100), expected));
}

Result<void> take_parameter(std::string_view name, std::string_view value, ApiRequest& request) {
  const std::optional<std::uint64_t> number = number_from_text<std::uint64_t>(value);
  if (name == "at_least") {
    if (!number) return bad_field(name, "a txid");
    request.wanted = AtLeast{TxId{*number}};
  } else if (name == "wait") {
    if (!number || *number > kApiWaitSecondsMax)
      return bad_field(name, fmt::format("0 to {} seconds", kApiWaitSecondsMax));
    request.wait = std::chrono::seconds(*number);
  } else if (name == "tag") {
    const char* const end = value.data() + value.size();
    if (value.size() != 16 || std::from_chars(value.begin(), end, request.tag, 16).ptr != end)
      return bad_field(name, "the 16 hexadecimal digits of an earlier answer");
  } else {
    return bad_field(name, "one of the parameters at_least, tag and wait");
  }
  return ok();
}

Result<void> take_heartbeats(std::string_view value, ApiRequest& request) {
  constexpr std::uint32_t kIntervalMsMin = 10;
  const std::size_t comma = value.find(',');
  const auto interval_ms = number_from_text<std::uint32_t>(value.substr(0, comma));
  const auto count = number_from_text<std::uint32_t>(value.substr(comma + 1));
  if (comma == std::string_view::npos || !interval_ms || !count)
    return bad_field("Varve-Heartbeats", "an interval in milliseconds, a comma, and a count");
  request.heartbeat_interval = std::chrono::milliseconds(std::max(*interval_ms, kIntervalMsMin));
  request.heartbeats = *count;
  return ok();
}

// The txid after which the write can have taken effect (U26). Without that txid, number 1 of a
// forgotten client counts as new.
Result<TxId> birth_in(const ApiInput& input) {
  if (!input.since) return TxId{kTxidMax};
  if (*input.since == "now") return input.applied;
  const std::optional<std::uint64_t> txid = number_from_text<std::uint64_t>(*input.since);
  if (!txid || *txid >= kBirthOfKey.value) return bad_field("Varve-Since", "a txid, or now");
  return TxId{*txid};
}

// Each certificate has its own clients, so no peer can use up the numbers of another one.
Result<SubmissionId> id_in(const ApiInput& input) {
  if (input.key) return bad_field("Idempotency-Key", "either this header, or a client's number");
  if (!input.client || input.client->empty() || input.client->size() > kApiClientBytesMax)
    return bad_field("Varve-Client", fmt::format("1 to {} characters", kApiClientBytesMax));
  const std::uint64_t number =
      number_from_text<std::uint64_t>(input.number.value_or("")).value_or(0);
  if (number == 0) return bad_field("Varve-Number", "the number of this client's write, from 1");
  ASSIGN_OR_RETURN(const TxId born, birth_in(input));
  const Digest client = digest_of(as_bytes(fmt::format("{}\n{}", input.peer, *input.client)));
  return SubmissionId{{Uuid{client.low | 1U, client.high}, born}, number};
}

// Each certificate has its own keys too. The header's draft has the key in quotes, and most clients
// leave them out.
Result<SubmissionId> id_of_key(const ApiInput& input) {
  std::string_view key = input.key.value_or("");
  if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"'))
    key = key.substr(1, key.size() - 2);
  if (key.empty() || key.size() > kApiKeyBytesMax)
    return bad_field("Idempotency-Key", fmt::format("1 to {} characters", kApiKeyBytesMax));
  const Digest digest = digest_of(as_bytes(fmt::format("{}\n\n{}", input.peer, key)));
  return SubmissionId{{Uuid{digest.low | 1U, digest.high}, kBirthOfKey}, 1};
}

unsigned status_for(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidArgument:
      return 400;
    case ErrorCode::kPermission:
      return 403;
    case ErrorCode::kOutOfOrder:
      return 409;
    case ErrorCode::kExpired:
      return 410;
    case ErrorCode::kTooLarge:
      return 413;
    case ErrorCode::kRefused:
      return 422;
    case ErrorCode::kOutcomeUnknown:
      return 504;
    case ErrorCode::kNoSpace:
      return 507;
    default:
      return 503;
  }
}

std::string tag_text(const Answer& answer) {
  return fmt::format("{:016x}", SeenAnswer::of(answer).tag);
}

Result<std::string> message_of(const ApiTypes& types, std::string_view body) {
  if (!types.request) return std::string(body);
  ASSIGN_OR_RETURN(const Document fields, parse_json(body, kApiBodyLevelsMax));
  return build_request(*types.request, fields.root(), kApiMessageBytesMax);
}

// Only the leader's refusal proves that no earlier attempt has used a number (U5). The function of
// a call may have run, and may have submitted.
ApiResponse failure_of(ApiRoute route, const Error& error, bool is_numbered) {
  if (error.code() == kNoRoomForKey && route == ApiRoute::kSubmit)
    return api_error(error.with_code(ErrorCode::kBusy), 429);
  if (error.code() == kApiNoRoom)
    return api_error(error.with_code(ErrorCode::kBusy), 429,
                     is_numbered || route == ApiRoute::kCall);
  const unsigned status = status_for(error.code());
  if (route == ApiRoute::kCall)
    return api_error(status == 503 ? error.with_code(ErrorCode::kOutcomeUnknown) : error, 0, true);
  const bool is_forgotten = route == ApiRoute::kSubmit && error.code() == ErrorCode::kExpired;
  return api_error(error, status, is_forgotten || (is_numbered && status >= 429));
}

template <typename Decoded>
ApiResponse response_with(const Result<Decoded>& answer) {
  if (!answer) return api_error(answer.error());
  JsonWriter json;
  write_json(*answer, json);
  return {.body = std::move(json).take_whole() + "\n"};
}

}  // namespace

ApiResponse api_error(const Error& error, unsigned status, bool is_in_doubt) {
  JsonWriter json;
  json.begin_object();
  json.field("error", to_string(error.code()));
  json.field("text", error.text());
  json.flag("may_have_taken_effect", is_in_doubt || error.code() == ErrorCode::kOutcomeUnknown);
  if (error.cause() == ErrorCause::kSkipped) json.flag("skipped", true);
  json.end_object();
  return {status != 0 ? status : status_for(error.code()), json.whole() + "\n"};
}

// A key is always its client's number 1, so kOutOfOrder cannot mean a gap. A body that this replica
// cannot read has no digest, and gets the first answer from the leader. Only a replica of another
// schema can have taken that same body.
std::optional<ApiResponse> refusal_of_reused_key(const ApiRequest& request,
                                                 const Result<ApiAnswer>& result) {
  if (!request.id || !is_key(*request.id)) return std::nullopt;
  if (!result && result.error().code() == ErrorCode::kOutOfOrder)
    return api_error(result.error(), 422);
  if (!request.unfit || (!result && !has_used_number(result.error()))) return std::nullopt;
  const Error unreadable = request.unfit->within(
      "not applied: its key belongs to an earlier request, and this body cannot be read");
  return api_error(unreadable.with_code(ErrorCode::kOutOfOrder), 422, true);
}

std::string ApiJournal::headers() const {
  return fmt::format("Varve-Journal: {}\r\nVarve-Lineage: {}\r\n", to_hex(namespace_id), lineage);
}

Result<void> ApiJournal::check(const std::optional<std::string>& wanted_journal,
                               const std::optional<std::string>& wanted_lineage) const {
  const auto journal = wanted_journal ? uuid_from_hex(*wanted_journal) : namespace_id;
  if (!journal) return bad_field("Varve-Journal", "the 32 hexadecimal digits of a response");
  const auto number = wanted_lineage ? number_from_text<std::uint64_t>(*wanted_lineage) : lineage;
  if (!number) return bad_field("Varve-Lineage", "the number of a response");
  if (*journal == namespace_id && *number == lineage) return ok();
  return fail(ErrorCode::kForeign,
              fmt::format("this replica has the journal {}, lineage {}, and the request demands "
                          "another: the address leads to another cluster, or the journal was "
                          "restored or repaired",
                          to_hex(namespace_id), lineage));
}

Result<ApiCodec> ApiCodec::of(const std::array<SchemaInfo, 3>& schemas) {
  ApiCodec codec;
  for (std::size_t route = 0; route < schemas.size(); ++route) {
    const SchemaInfo& info = schemas.at(route);
    ApiTypes& types = codec.types_.at(route);
    if (info.compiled.empty()) continue;
    ASSIGN_OR_RETURN(types.schema, CompiledSchema::load(as_bytes(info.compiled)));
    ASSIGN_OR_RETURN(const auto request, types.schema->struct_type(info.transaction_type));
    types.request.emplace(types.schema.get(), request, Secrets::kHide);
    if (info.answer_type == 0) continue;
    ASSIGN_OR_RETURN(const capnp::StructSchema answer, types.schema->struct_type(info.answer_type));
    types.answer.emplace(RecordPrinter::of_answers(answer));
  }
  codec.open_api_ = open_api_document(schemas.front().name, codec.types_);
  return codec;
}

Result<ApiRequest> ApiCodec::decode(const ApiInput& input) const {
  ApiRequest request;
  request.peer = input.peer;
  std::vector<std::string_view> names;
  for (std::string_view rest = input.parameters; !rest.empty();) {
    const std::string_view pair = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
    const std::string_view name = pair.substr(0, pair.find('='));
    if (input.route != ApiRoute::kQuery && input.route != ApiRoute::kRecords)
      return bad_field(name, "no parameter on this route");
    if (input.route == ApiRoute::kRecords && name != "at_least")
      return bad_field(name, "only the parameter at_least");
    if (std::ranges::count(names, name) > 0) return bad_field(name, "this parameter only once");
    names.push_back(name);
    TRY(take_parameter(name, pair.substr(std::min(pair.size(), name.size() + 1)), request));
  }
  // A repeated write does not run twice, so a writer may leave a slow replica at once.
  if (input.heartbeats && input.route != ApiRoute::kSubmit)
    TRY(take_heartbeats(*input.heartbeats, request));
  if (input.route == ApiRoute::kSubmit && (input.client || input.number || input.since)) {
    ASSIGN_OR_RETURN(request.id, id_in(input));
  } else if (input.route == ApiRoute::kSubmit && input.key) {
    ASSIGN_OR_RETURN(request.id, id_of_key(input));
  }
  request.is_of_state = reads_state(input.route);
  Result<std::string> message =
      request.is_of_state
          ? state_question_of(input.route, input.body).transform(state_wire::encode)
          : message_of(types_.at(static_cast<std::size_t>(input.route)), input.body);
  if (!message && !request.id) return fail(message.error());
  if (message)
    request.bytes = std::move(*message);
  else
    request.unfit = message.error();
  if (input.route != ApiRoute::kSubmit && request.bytes.size() > kQuestionBytesMax)
    return fail(ErrorCode::kTooLarge, fmt::format("body: its message has {} bytes; the limit is {}",
                                                  request.bytes.size(), kQuestionBytesMax));
  return request;
}

ApiResponse ApiCodec::encode(ApiRoute route, Result<ApiAnswer> result, bool is_numbered) const {
  if (!result) return failure_of(route, result.error(), is_numbered);
  const Answer& answer = result->large ? result->large->answer : *result;
  if (route == ApiRoute::kMaps) return response_with(state_wire::decode_maps(answer));
  if (route == ApiRoute::kRecords) return response_with(state_wire::decode_page(answer));
  if (route == ApiRoute::kChanges)
    return response_with(state_wire::decode_changes(answer.reply.data));
  std::string headers = result->is_repeat ? "Varve-Repeat: true\r\n" : "";
  const ApiTypes& types = types_.at(static_cast<std::size_t>(route));
  if (!types.request) {
    headers += fmt::format("Varve-Txid: {}\r\nVarve-Code: {}\r\nVarve-Tag: {}\r\n",
                           answer.txid.value, answer.reply.code, tag_text(answer));
    return {.body = answer.reply.data,
            .type = "application/octet-stream",
            .headers = std::move(headers)};
  }
  JsonWriter json;
  json.begin_object();
  json.field("txid", answer.txid.value);
  json.field("code", answer.reply.code);
  if (JsonWriter fields; types.answer && write_reply_fields(*types.answer, answer.reply, fields)) {
    json.key("answer");
    json.copy(fields);
  } else {
    write_reply_data(answer.reply, json);
  }
  if (route == ApiRoute::kQuery) json.field("tag", tag_text(answer));
  json.end_object();
  return {.body = std::move(json).take_whole() + "\n", .headers = std::move(headers)};
}

}  // namespace varve
