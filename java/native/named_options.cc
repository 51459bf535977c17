#include "java/native/named_options.h"

#include <fmt/format.h>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "java/native/fields.h"

namespace varve::java {
namespace {

using Texts = std::vector<std::string>;
using std::chrono::milliseconds;
using OptionValue = std::variant<std::string, std::int64_t, bool, milliseconds, Texts>;

OptionValue read_value(FieldReader& in) {
  switch (in.number()) {
    case 0:
      return std::string(in.bytes());
    case 1:
      return static_cast<std::int64_t>(in.number());
    case 2:
      return in.number() != 0;
    case 3:
      return milliseconds(static_cast<std::int64_t>(in.number()));
    default:
      return in.texts();
  }
}

// Each of these returns what the option takes, when `value` is something else.
using Wanted = std::optional<std::string_view>;

template <typename T>
Wanted assign_same(T& option, const OptionValue& value, std::string_view wanted) {
  const T* same = std::get_if<T>(&value);
  if (same == nullptr) return wanted;
  option = *same;
  return std::nullopt;
}
Wanted assign(std::string& option, const OptionValue& value) {
  return assign_same(option, value, "a String");
}
Wanted assign(bool& option, const OptionValue& value) {
  return assign_same(option, value, "a boolean");
}
Wanted assign(Texts& option, const OptionValue& value) {
  return assign_same(option, value, "a Collection");
}
template <std::unsigned_integral Number>
Wanted assign(Number& option, const OptionValue& value) {
  const auto* number = std::get_if<std::int64_t>(&value);
  if (number == nullptr || !std::in_range<Number>(*number))
    return sizeof(Number) == 4 ? "a number from 0 to 4294967295" : "a number from 0 on";
  option = static_cast<Number>(*number);
  return std::nullopt;
}
Wanted assign(TxId& option, const OptionValue& value) {
  return assign(option.value, value);
}
template <typename Number, typename Unit>
Wanted assign(std::chrono::duration<Number, Unit>& option, const OptionValue& value) {
  const auto* time = std::get_if<milliseconds>(&value);
  if (time == nullptr) return "a Duration";
  option = std::chrono::duration_cast<std::chrono::duration<Number, Unit>>(*time);
  return std::nullopt;
}
template <typename T>
Wanted assign(std::optional<T>& option, const OptionValue& value) {
  return assign(option.emplace(), value);
}
Wanted assign(ReplicaOptions::Elector& option, const OptionValue& value) {
  const auto* name = std::get_if<std::string>(&value);
  if (name == nullptr || (*name != "leases" && *name != "caller")) return R"("leases" or "caller")";
  option = *name == "leases" ? ReplicaOptions::Elector::kLeases : ReplicaOptions::Elector::kCaller;
  return std::nullopt;
}

class NamedOptions {
 public:
  explicit NamedOptions(std::string_view fields) {
    FieldReader in(fields);
    file_ = in.bytes();
    while (in.has_more()) {
      const std::string name(in.bytes());
      values_.insert_or_assign(name, read_value(in));
    }
  }

  const std::string& file() const { return file_; }
  bool has_any(const std::string& prefix) const {
    const auto next = values_.lower_bound(prefix);
    return next != values_.end() && next->first.starts_with(prefix);
  }

  template <typename T>
  void take(const std::string& name, T& option) {
    const auto given = values_.extract(name);
    if (!given) return;
    if (const Wanted wanted = assign(option, given.mapped()))
      problem_ = fmt::format("the option {} takes {}", name, *wanted);
  }

  Result<void> finish() const {
    if (!problem_.empty()) return fail(ErrorCode::kInvalidArgument, problem_);
    if (values_.empty()) return ok();
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("there is no option {}; docs/reference/api.md lists the options",
                            values_.begin()->first));
  }

 private:
  std::string file_;
  std::map<std::string, OptionValue> values_;
  std::string problem_;
};

#define TAKE(field) named.take(prefix + #field, options.field)

void take_tls(NamedOptions& named, TlsFiles& options) {
  const std::string prefix = "tls.";
  TAKE(certificate), TAKE(key), TAKE(authorities);
}

void take_engine(NamedOptions& named, Options& options) {
  const std::string prefix;
  TAKE(journal), TAKE(image_directory), TAKE(writer_name), TAKE(quorum_patience);
  TAKE(skip_transaction), TAKE(transaction_bytes_max), TAKE(frame_bytes_max);
  TAKE(segment_bytes_max), TAKE(segment_transactions_max), TAKE(segment_age_max);
  TAKE(queue_bytes_max), TAKE(mark_delay), TAKE(disk_reserve_bytes), TAKE(direct_io);
  TAKE(prepared_segments), TAKE(checkpoint_transactions), TAKE(checkpoint_log_bytes);
  TAKE(checkpoint_interval), TAKE(images_kept), TAKE(extra_transactions_kept);
  TAKE(extra_segments_kept), TAKE(extra_bytes_kept), TAKE(image_chunk_bytes), TAKE(image_threads);
  TAKE(backup), TAKE(backup_interval), TAKE(backup_images_kept), TAKE(backup_history);
  TAKE(commit_interval), TAKE(store_lease), TAKE(arbiter), TAKE(accept_changed_replay);
  TAKE(apply_notes), TAKE(create_if_missing), TAKE(build);
  take_tls(named, options.tls);
}

void take_replica(NamedOptions& named, ReplicaOptions& options) {
  const std::string prefix = "replica.";
  TAKE(name), TAKE(address), TAKE(elector), TAKE(priority), TAKE(listen), TAKE(writers);
  TAKE(allow_insecure), TAKE(connections_max), TAKE(forward), TAKE(forward_patience);
  TAKE(replicas), TAKE(start_patience), TAKE(format_if_empty), TAKE(readers), TAKE(query_threads);
  TAKE(queries_max), TAKE(answer_bytes_max), TAKE(query_time_max);
}

void take_node(NamedOptions& named, EmbeddedNodeOptions& options) {
  const std::string prefix = "node.";
  TAKE(name), TAKE(directory), TAKE(listen), TAKE(writers), TAKE(readers), TAKE(admins);
  TAKE(allow_insecure), TAKE(segment_bytes_max), TAKE(disk_reserve_bytes), TAKE(mark_delay);
  TAKE(direct_io), TAKE(prepared_segments), TAKE(http), TAKE(http_hosts);
  TAKE(connections_max), TAKE(pending_bytes_max), TAKE(scrub_bytes_per_second);
  TAKE(scrub_interval), TAKE(tls_handshake_max);
}

template <typename Read>
Result<Read> defaults_or_file(const NamedOptions& named) {
  return named.file().empty() ? Read() : Read::read(named.file());
}

}  // namespace

Result<ServiceOptions> service_options_of(std::string_view fields) {
  NamedOptions named(fields);
  ASSIGN_OR_RETURN(ServiceOptions options, defaults_or_file<ServiceOptions>(named));
  const bool sets_tls = named.has_any("tls.");
  const bool adds_node = !options.node && named.has_any("node.");
  if (adds_node) options.node.emplace();
  const std::string prefix;
  TAKE(http), TAKE(http_hosts);
  take_engine(named, options.engine);
  take_replica(named, options.replica);
  if (options.node) take_node(named, *options.node);
  if (options.node && (sets_tls || adds_node)) options.node->tls = options.engine.tls;
  TRY(named.finish());
  return options;
}

Result<ClientOptions> client_options_of(std::string_view fields) {
  NamedOptions named(fields);
  ASSIGN_OR_RETURN(ClientOptions options, defaults_or_file<ClientOptions>(named));
  const std::string prefix;
  TAKE(journal), TAKE(patience), TAKE(replicas), TAKE(queue_bytes_max);
  take_tls(named, options.tls);
  TRY(named.finish());
  return options;
}

#undef TAKE

}  // namespace varve::java
