#include "library/http/open_api.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <vector>

#include "base/text/json_writer.h"
#include "base/text/kj_text.h"
#include "varve/version.h"

namespace varve {
namespace {

// A generic struct may name itself with ever new arguments.
constexpr std::size_t kDescribedTypesMax = 10'000;

// A field of a type of Varve's own. An empty type is any value. No type of Cap'n Proto has a name
// with "Varve_", and such a type stands for a list of its objects.
struct OwnField {
  const char* name;
  std::string_view type;
  bool is_required = false;
};
using OwnFields = std::vector<OwnField>;

// The document is open to each client, so it does not describe the records themselves (C8).
std::vector<std::pair<std::string, OwnFields>> own_types() {
  constexpr OwnField kTxid{"txid", "count", true};
  constexpr OwnField kSecrets{"secrets", "boolean"};
  constexpr OwnField kPlain{"plain_integers", "boolean"};
  // clang-format off
  return {
      {"Varve_Error", {{"error", "string", true}, {"text", "string", true},
                       {"may_have_taken_effect", "boolean", true}, {"skipped", "boolean"}}},
      {"Varve_MapsRequest", {}},
      {"Varve_Maps", {kTxid, {"maps", "Varve_Map", true}}},
      {"Varve_Map", {{"name", "string", true}, {"records", "count", true}}},
      {"Varve_PageRequest", {{"map", "string", true}, {"key", ""}, {"after", ""},
                             {"next", "string"}, {"limit", "integer"}, kSecrets, kPlain}},
      {"Varve_Page", {kTxid, {"records", "Varve_Record", true}, {"next", "string"}}},
      {"Varve_Record", {{"key", "", true}, {"record", "", true}}},
      {"Varve_ChangesRequest", {{"maps", "strings"}, {"cursor", "string"}, {"wait", "integer"},
                                kSecrets, kPlain}},
      {"Varve_Changes", {{"starts_over", "boolean", true}, kTxid, {"exact", "boolean", true},
                         {"transactions", "Varve_Transaction", true}, {"cursor", "string", true}}},
      {"Varve_Transaction", {kTxid, {"copy", "boolean"}, {"time", "string"},
                             {"submitter", "string"}, {"changes", "Varve_Change", true}}},
      {"Varve_Change", {{"map", "string", true}, {"key", "", true}, {"record", ""},
                        {"erased", "boolean"}, {"before", ""}}}};
  // clang-format on
}

class OpenApiWriter {
 public:
  std::string write(const std::string& program, const std::array<ApiTypes, 3>& routes) {
    json_.begin_object();
    json_.field("openapi", "3.1.0");
    object("info", [&] {
      json_.field("title", program.empty() ? "varve" : program);
      json_.field("version", VARVE_VERSION);
    });
    object("paths", [&] {
      route(ApiRoute::kSubmit, "Commit a transaction", routes[0]);
      route(ApiRoute::kQuery, "Read the state, or wait until the answer changes", routes[1]);
      route(ApiRoute::kCall, "Send the leader a request that is not logged", routes[2]);
      state_route(ApiRoute::kMaps, "List the maps with their sizes", "Varve_Maps");
      state_route(ApiRoute::kRecords, "Get one record, or a page of a map", "Varve_Page");
      state_route(ApiRoute::kChanges, "Copy the maps, and follow their changes", "Varve_Changes");
    });
    object("components/schemas", [&] {
      for (const auto& [name, fields] : own_types()) member(name, [&] { own_object(fields); });
      // NOLINTNEXTLINE(modernize-loop-convert): each one may add others
      for (std::size_t i = 0; i < named_.size(); ++i) {
        const Named named = named_[i];
        object(named.name, [&] { definition(named.type); });
      }
    });
    json_.end_object();
    return json_.whole() + "\n";
  }

 private:
  using Fill = std::function<void()>;
  struct Named {
    capnp::Schema type;
    std::string name;
  };

  void member(std::string_view key, const Fill& fill) {
    json_.key(key);
    json_.begin_object();
    fill();
    json_.end_object();
  }
  // Objects within each other: "a/b".
  void object(std::string_view path, const Fill& fill) {
    const std::size_t slash = path.find('/');
    if (slash == std::string_view::npos) return member(path, fill);
    member(path.substr(0, slash), [&] { object(path.substr(slash + 1), fill); });
  }
  void plain(std::string_view key, const char* type) {
    member(key, [&] { json_.field("type", type); });
  }

  void content(bool is_json, const Fill& schema) {
    object("content", [&] {
      member(is_json ? "application/json" : "application/octet-stream", [&] {
        object("schema", [&] {
          if (is_json) return schema();
          json_.field("type", "string");
          json_.field("format", "binary");
        });
      });
    });
  }

  void post(ApiRoute which, const char* summary, bool is_json, const Fill& request,
            const Fill& response) {
    const std::string_view path = kApiPaths.at(static_cast<std::size_t>(which));
    const Fill operation = [&] {
      json_.field("operationId", path.substr(path.rfind('/') + 1));
      json_.field("summary", summary);
      parameters(which);
      object("requestBody", [&] {
        json_.flag("required", true);
        content(is_json, request);
      });
      object("responses", [&] { responses(which, is_json, response); });
    };
    member(path, [&] { object("post", operation); });
  }

  void route(ApiRoute which, const char* summary, const ApiTypes& types) {
    const Fill reply = [&] {
      json_.field("type", "object");
      object("properties", [&] {
        for (const char* name : {"txid", "code"})
          object(name, [&] { type_of(capnp::schema::Type::UINT64); });
        if (types.answer) object("answer", [&] { reference(types.answer->type()); });
        plain("data", "string");
        plain("data_hex", "string");
        if (which == ApiRoute::kQuery) plain("tag", "string");
      });
      json_.texts("required", {"txid", "code"});
    };
    const Fill request = [&] { reference(types.request->type()); };
    post(which, summary, types.request.has_value(), request, reply);
  }

  void state_route(ApiRoute which, const char* summary, const std::string& type) {
    post(which, summary, true, [&] { own_type(type + "Request"); }, [&] { own_type(type); });
  }

  void parameters(ApiRoute which) {
    const auto parameter = [this](const char* name, const char* place, const char* text,
                                  const Fill& schema) {
      json_.begin_object();
      json_.field("name", name);
      json_.field("in", place);
      json_.field("description", text);
      object("schema", schema);
      json_.end_object();
    };
    json_.begin_array("parameters");
    parameter("Varve-Journal", "header", "A replica of another journal answers with 412.",
              [&] { text("^[0-9a-f]{32}$"); });
    parameter("Varve-Lineage", "header", "A replica of another lineage answers with 412.",
              [&] { integer(0, kExactMax); });
    if (which == ApiRoute::kSubmit) {
      parameter("Varve-Client", "header", "A random name of this client.",
                [&] { text(fmt::format("^.{{1,{}}}$", kApiClientBytesMax)); });
      parameter("Varve-Number", "header", "Counts that client's writes. Each takes effect once.",
                [&] { integer(1, kExactMax); });
      parameter("Varve-Since", "header", "A Varve-Applied from before this write's first attempt.",
                [&] { text("^([0-9]{1,15}|now)$"); });
      parameter("Idempotency-Key", "header",
                "Instead of a number: a random name of this write. With another body it gets 422.",
                [&] { text(fmt::format("^.{{1,{}}}$", kApiKeyBytesMax)); });
    }
    if (which == ApiRoute::kQuery || which == ApiRoute::kRecords)
      parameter("at_least", "query", "A state with this txid is new enough.",
                [&] { integer(0, kExactMax); });
    if (which == ApiRoute::kQuery) {
      parameter("tag", "query", "Wait until the answer has another tag.",
                [&] { text("^[0-9a-fA-F]{16}$"); });
      parameter("wait", "query", "With a tag: for at most so many seconds.",
                [&] { integer(0, kApiWaitSecondsMax); });
    }
    json_.end_array();
  }

  void response_headers(bool may_repeat) {
    const auto header = [this](const char* name, const char* type, const char* text) {
      object(name, [&] {
        json_.field("description", text);
        plain("schema", type);
      });
    };
    object("headers", [&] {
      header("Varve-Journal", "string", "The journal's namespace. A restore changes it.");
      header("Varve-Lineage", "integer", "Rises when a repair gives up transactions.");
      header("Varve-Applied", "integer", "For a writer: a txid that is committed.");
      if (may_repeat)
        header("Varve-Repeat", "boolean",
               "An earlier request has used this number, and got this reply.");
    });
  }

  void responses(ApiRoute which, bool is_json, const Fill& answer) {
    object("200", [&] {
      json_.field("description", reads_state(which) ? "The answer" : "The program's reply");
      response_headers(which == ApiRoute::kSubmit);
      content(is_json, answer);
    });
    object("default", [&] {
      json_.field("description", "An error");
      response_headers(false);
      content(true, [&] { own_type("Varve_Error"); });
    });
  }

  void own_object(const OwnFields& fields) {
    std::vector<std::string> required;
    json_.field("type", "object");
    object("properties", [&] {
      for (const OwnField& field : fields) {
        member(field.name, [&] { own_field(field.type); });
        if (field.is_required) required.emplace_back(field.name);
      }
    });
    if (!required.empty()) json_.texts("required", required);
  }
  void own_field(std::string_view type) {
    if (type == "count") return type_of(capnp::schema::Type::UINT64);
    const bool is_own = type.starts_with("Varve_");
    if (!type.empty()) json_.field("type", is_own || type == "strings" ? "array" : type);
    if (type == "strings") plain("items", "string");
    if (is_own) object("items", [&] { own_type(std::string(type)); });
  }
  void own_type(const std::string& name) { json_.field("$ref", "#/components/schemas/" + name); }

  // Each route has its own copy of the schema, so a type is known by its id.
  void reference(capnp::Schema type) {
    auto known = std::ranges::find_if(named_, [&](const Named& one) {
      return type.isBranded()
                 ? one.type == type
                 : !one.type.isBranded() && one.type.getProto().getId() == type.getProto().getId();
    });
    if (known == named_.end()) {
      if (named_.size() == kDescribedTypesMax) return;
      const std::string_view whole = view(type.getProto().getDisplayName());
      std::string name(whole.substr(whole.rfind(':') + 1));
      if (std::ranges::count(named_, name, &Named::name) > 0)
        name += fmt::format("_{}", named_.size());
      known = named_.insert(named_.end(), {type, std::move(name)});
    }
    json_.field("$ref", "#/components/schemas/" + known->name);
  }

  // Generators of clients make poor code of `oneOf`, so a union is a set of optional properties.
  void definition(capnp::Schema type) {
    std::vector<std::string> names;
    if (type.getProto().isEnum()) {
      for (const auto one : type.asEnum().getEnumerants())
        names.emplace_back(one.getProto().getName());
      json_.field("type", "string");
      return json_.texts("enum", names);
    }
    const capnp::StructSchema fields = type.asStruct();
    for (const auto one : fields.getUnionFields()) names.emplace_back(one.getProto().getName());
    json_.field("type", "object");
    json_.flag("additionalProperties", false);
    if (!names.empty()) {
      json_.field("description", fmt::format("Has exactly one of: {}.", fmt::join(names, ", ")));
      json_.field("minProperties", 1);
      json_.field("maxProperties", 1 + fields.getNonUnionFields().size());
    }
    object("properties", [&] {
      for (const auto field : fields.getFields())
        member(view(field.getProto().getName()), [&] { property(field); });
    });
    names.clear();
    for (const auto field : fields.getNonUnionFields())
      if (has_union(field)) names.emplace_back(field.getProto().getName());
    if (!names.empty()) json_.texts("required", names);
  }

  // A request cannot leave such a group out.
  static bool has_union(capnp::StructSchema::Field field) {
    if (!field.getProto().isGroup()) return false;
    const capnp::StructSchema group = field.getType().asStruct();
    bool found = group.getUnionFields().size() > 0;
    for (const auto inner : group.getNonUnionFields()) found = found || has_union(inner);
    return found;
  }

  // A generated client sends each default, so the members of a union get none. Generators refuse a
  // default beside `anyOf`.
  void property(capnp::StructSchema::Field field) {
    const auto about = field.getProto();
    const capnp::Type type = field.getType();
    const bool is_member = about.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT;
    const bool has_default =
        about.isSlot() && about.getSlot().getHadExplicitDefault() && !is_member;
    if (is_member) json_.flag("x-omitempty", true);  // or Go sends null for each other member
    if (type.isStruct() && about.isSlot() && !has_default) return struct_or_null(type.asStruct());
    type_of(type, true);
    if (!has_default) return;
    const capnp::StructSchema owner = field.getContainingStruct();
    json_.key("default");
    RecordPrinter::of_answers(owner).print_part(
        {}, capnp::AnyStruct::Reader().as<capnp::DynamicStruct>(owner).get(field), type, json_);
  }

  void struct_or_null(capnp::StructSchema type) {
    json_.begin_array("anyOf");
    json_.begin_object();
    reference(type);
    json_.end_object();
    json_.begin_object();
    json_.field("type", "null");
    json_.end_object();
    json_.end_array();
  }

  void type_of(capnp::Type type, bool is_field = false) {
    using Kind = capnp::schema::Type;
    const auto pointer = [&](const char* name) {
      is_field ? json_.texts("type", {name, "null"}) : json_.field("type", name);
    };
    switch (type.which()) {
      case Kind::VOID:
        return void_type();
      case Kind::BOOL:
        return json_.field("type", "boolean");
      case Kind::INT8:
        return integer(INT8_MIN, INT8_MAX);
      case Kind::INT16:
        return integer(INT16_MIN, INT16_MAX);
      case Kind::INT32:
        return integer(INT32_MIN, INT32_MAX);
      case Kind::UINT8:
        return integer(0, UINT8_MAX);
      case Kind::UINT16:
        return integer(0, UINT16_MAX);
      case Kind::UINT32:
        return integer(0, UINT32_MAX);
      case Kind::INT64:
        return number_or_text("integer", "^-?[0-9]+$");
      case Kind::UINT64:
        json_.field("minimum", std::uint64_t{0});
        return number_or_text("integer", "^[0-9]+$");
      case Kind::FLOAT32:
      case Kind::FLOAT64:
        return number_or_text("number", "^-?[A-Za-z]+$");
      case Kind::TEXT:
        return pointer("string");
      case Kind::DATA:
        pointer("string");
        return json_.field("pattern", "^([0-9a-fA-F]{2})*$");
      case Kind::LIST:
        pointer("array");
        return object("items", [&] { type_of(type.asList().getElementType()); });
      case Kind::ENUM:
        return reference(type.asEnum());
      case Kind::STRUCT:
        return reference(type.asStruct());
      default:
        return;  // a pointer without a type
    }
  }

  void integer(std::int64_t least, std::uint64_t most) {
    json_.field("type", "integer");
    json_.key("minimum");
    json_.integer(least);
    json_.field("maximum", most);
  }
  void text(std::string_view pattern) {
    json_.field("type", "string");
    json_.field("pattern", pattern);
  }
  // An answer has null, which Go cannot tell from a missing field unless it keeps the raw text.
  void void_type() {
    json_.field("type", "null");
    json_.field("x-go-type", "json.RawMessage");
    json_.flag("x-go-type-skip-optional-pointer", true);
  }

  // See JsonWriter for the numbers that are texts.
  void number_or_text(const char* type, const char* pattern) {
    json_.texts("type", {type, "string"});
    if (std::string_view(type) == "integer") json_.field("x-go-type", "json.Number");
    json_.field("pattern", pattern);
  }

  static constexpr std::uint64_t kExactMax = (std::uint64_t{1} << 53U) - 1;

  JsonWriter json_;
  std::vector<Named> named_;
};

}  // namespace

std::string open_api_document(const std::string& program, const std::array<ApiTypes, 3>& routes) {
  return OpenApiWriter().write(program, routes);
}

}  // namespace varve
