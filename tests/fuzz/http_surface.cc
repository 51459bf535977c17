// Gives the fuzzer's bytes to the decoder of the HTTP interface: a line of parameters, one for each
// of the two headers, and the body. The schema is that of schemas, which has each kind of type.
#include <capnp/schema.capnp.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/http/head_rules.h"
#include "library/http/api_codec.h"
#include "tests/fuzz/entry_points.h"
#include "tests/fuzz/seeds.h"
#include "varve/capnp.h"

namespace varve::fuzz {

bool run_http(Bytes input) {
  using Node = capnp::schema::Node;
  static const ApiCodec codec = [] {
    SchemaInfo schema = schema_of<Node>();
    schema.answer_type = schema.transaction_type;
    return ApiCodec::of({schema, schema, {}}).value();
  }();
  std::string_view rest = as_text(input);
  HeadRules().take_head(rest);
  HeadRules().take_head("GET / HTTP/1.1\n" + std::string(rest));
  const auto next_line = [&rest] {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    return line;
  };
  const std::string_view parameters = next_line();
  const ApiRoute route = parameters.empty() ? ApiRoute::kSubmit : ApiRoute::kQuery;
  const Result<ApiRequest> request =
      codec.decode({route, parameters, next_line(), next_line(), "ann", rest});
  const bool is_good = request && !request->unfit;
  const ApiResponse response = is_good ? codec.encode(route, Answer{TxId{1}, {0, request->bytes}})
                                       : api_error(request ? *request->unfit : request.error());
  CHECK(is_good ? response.status == 200 : response.status == 400 || response.status == 413);
  CHECK(nlohmann::json::accept(response.body), response.body);
  return is_good;
}

std::vector<std::string> http_seeds() {
  return {
      "\nc\n1\n"
      R"({"id":"18446744073709551615","file":null,"nestedNodes":[{"name":"a","id":1}]})",
      "tag=0123456789abcdef&wait=5&at_least=7\n\n\n"
      R"({"const":{"type":{"list":{"elementType":{"text":null}}},"value":{"float32":1.5e3}}})",
      "\nc\n2\n"
      R"({"isGeneric":true,"struct":{"preferredListEncoding":"bit"},)"
      R"("annotations":[{"value":{"data":"00ff"}}]})"};
}

}  // namespace varve::fuzz
