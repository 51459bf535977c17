#include "java/native/named_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "base/fields.h"
#include "base/result.h"
#include "library/config/option_table.h"

namespace varve::java {
namespace {

struct JavaValue {
  ConfigValue value;
  bool is_duration = false;  // the value is a number of milliseconds
};

// The numbers are those of Options.Type in Java.
JavaValue read_value(FieldReader& in) {
  const std::uint64_t type = in.number();
  if (type == 0) return {std::string(in.bytes())};
  if (type == 2) return {in.number() != 0};
  if (type == 4) return {in.texts()};
  return {static_cast<std::int64_t>(in.number()), type == 3};
}

struct NamedOptions {
  explicit NamedOptions(std::string_view fields) {
    FieldReader in(fields);
    file = in.bytes();
    while (in.has_more()) {
      const std::string name(in.bytes());
      values.insert_or_assign(name, read_value(in));
    }
  }

  std::string file;  // empty: the options begin with their defaults
  std::map<std::string, JavaValue> values;
};

// What the option takes, in Java's terms.
std::string java_type_of(const OptionRow& option, const JavaValue& given) {
  if (option.tick.count() != 0) return "a Duration";
  if (option.kind == OptionRow::Kind::kNumber) return "a number; it must be " + option.expected();
  if (option.kind == OptionRow::Kind::kFlag) return "a boolean";
  if (option.kind == OptionRow::Kind::kList) return "a Collection";
  return std::holds_alternative<std::string>(given.value) ? option.expected() : "a String";
}

// Sets each field that has one of these paths. This checks the type only: the library checks the
// range at the start, as it does for a C++ program.
Result<void> set_by_name(AllOptions& all, const std::string& name, const JavaValue& given,
                         const std::vector<std::string>& paths) {
  bool is_known = false;
  for (const OptionRow& option : option_table()) {
    for (const OptionField& field : option.fields) {
      if (std::ranges::count(paths, field.path) == 0) continue;
      is_known = true;
      const bool is_time = option.tick.count() != 0;
      ConfigValue value = given.value;
      if (is_time && given.is_duration) std::get<std::int64_t>(value) /= option.tick.count();
      if (is_time != given.is_duration || !field.set(all, value))
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("the option {} takes {}", name, java_type_of(option, given)));
    }
  }
  if (is_known) return ok();
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format("there is no option {}; docs/reference/configuration.md lists the options",
                  name));
}

// The options of the engine and of the service have no prefix in Java. A node uses the
// certificates of its engine.
std::vector<std::string> paths_in_a_service(const std::string& name) {
  if (name.starts_with("replica.") || name.starts_with("node.")) return {name};
  if (name.starts_with("tls.")) return {"engine." + name, "node." + name};
  return {"engine." + name, "service." + name};
}

template <typename Read>
Result<Read> defaults_or_file(const NamedOptions& named) {
  return named.file.empty() ? Read() : Read::read(named.file);
}

}  // namespace

Result<ServiceOptions> service_options_of(std::string_view fields) {
  const NamedOptions named(fields);
  ASSIGN_OR_RETURN(ServiceOptions options, defaults_or_file<ServiceOptions>(named));
  AllOptions all{.engine = options.engine,
                 .replica = options.replica,
                 .node = options.node.value_or(EmbeddedNodeOptions{.tls = options.engine.tls}),
                 .service = {.http = options.http,
                             .http_hosts = options.http_hosts,
                             .api = options.api,
                             .hang_time = options.hang_time,
                             .origins = options.origins},
                 .runs_node = options.node.has_value()};
  for (const auto& [name, given] : named.values) {
    TRY(set_by_name(all, name, given, paths_in_a_service(name)));
    if (name.starts_with("node.")) all.runs_node = true;
  }
  options.engine = all.engine;
  options.replica = all.replica;
  if (all.runs_node) options.node = all.node;
  options.http = all.service.http;
  options.http_hosts = all.service.http_hosts;
  options.api = all.service.api;
  options.hang_time = all.service.hang_time;
  options.origins = all.service.origins;
  return options;
}

Result<ClientOptions> client_options_of(std::string_view fields) {
  const NamedOptions named(fields);
  AllOptions all;
  ASSIGN_OR_RETURN(all.client, defaults_or_file<ClientOptions>(named));
  for (const auto& [name, given] : named.values)
    TRY(set_by_name(all, name, given, {"client." + name}));
  return all.client;
}

}  // namespace varve::java
