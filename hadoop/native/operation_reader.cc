#include "hadoop/native/operation_reader.h"

#include <fmt/format.h>

#include <type_traits>

#include "hadoop/native/java_parts.h"
#include "library/rm/documents.h"
#include "library/rm/encoder.h"

namespace varve::hadoop {
namespace {

class OperationReader {
 public:
  explicit OperationReader(FieldReader& fields) : fields_(fields) {}

  // `kind` is the index in rm::Operation.
  template <std::size_t kIndex = 0>
  std::optional<rm::Operation> operation(std::uint64_t kind) {
    if constexpr (kIndex == std::variant_size_v<rm::Operation>) {
      return std::nullopt;
    } else {
      if (kind != kIndex) return operation<kIndex + 1>(kind);
      std::variant_alternative_t<kIndex, rm::Operation> chosen;
      body(chosen);
      return chosen;
    }
  }

 private:
  void body(rm::DeleteStore&) {}
  void body(rm::IncrementEpoch& to) { all(to.base, to.range); }
  void body(auto& to) {
    auto& [only_member] = to;
    read(only_member);
  }

  void all(auto&... members) { (read(members), ...); }

  template <typename Number>
  void read(Number& to) {
    static_assert(std::is_scalar_v<Number>);
    to = static_cast<Number>(fields_.number());
  }
  void read(std::string& to) { to = fields_.bytes(); }
  void read(rm::Data& to) {
    const Bytes bytes = as_bytes(fields_.bytes());
    to.assign(bytes.begin(), bytes.end());
  }
  template <typename T>
  void read(std::optional<T>& to) {
    if (fields_.number() != 0) read(to.emplace());
  }
  template <typename T>
  void read(std::vector<T>& to) {
    for (auto count = fields_.number(); count > 0 && !fields_.is_cut(); count--)
      read(to.emplace_back());
  }

  void read(rm::ApplicationId& to) { all(to.cluster_timestamp, to.id); }
  void read(rm::AttemptId& to) { all(to.application, to.number); }
  void read(rm::ReservationId& to) { all(to.plan, to.cluster_timestamp, to.id); }
  void read(rm::Amount& to) { all(to.name, to.value); }
  void read(rm::Resource& to) { all(to.memory_mib, to.vcores_milli, to.others); }
  void read(rm::CallerContext& to) { all(to.context); }
  void read(rm::Timeout& to) { all(to.expire_time); }
  void read(rm::SubmissionContext& to) {
    all(to.name, to.queue, to.type, to.priority, to.max_attempts, to.resource, to.node_labels,
        to.tags, to.unmanaged, to.keep_containers, to.cancel_tokens, to.attempt_failures_validity,
        to.reservation);
  }
  void read(rm::Application& to) {
    all(to.id, to.state, to.submit_time, to.start_time, to.launch_time, to.finish_time, to.user,
        to.diagnostics, to.context, to.caller, to.timeouts, to.original);
  }
  void read(rm::Container& to) {
    all(to.id, to.host, to.port, to.http_address, to.resource, to.priority);
  }
  void read(rm::Attempt& to) {
    all(to.id, to.state, to.final_status, to.am_exit_status, to.start_time, to.finish_time,
        to.master_container, to.tracking_url, to.diagnostics, to.memory_seconds, to.vcore_seconds,
        to.preempted_memory_seconds, to.preempted_vcore_seconds, to.resource_seconds,
        to.preempted_resource_seconds, to.containers_allocated, to.original);
  }
  void read(rm::DelegationToken& to) {
    all(to.sequence_number, to.master_key_id, to.owner, to.renewer, to.real_user, to.issue_date,
        to.max_date, to.renew_date, to.original);
  }
  void read(rm::MasterKey& to) { all(to.id, to.expiry_date, to.key); }
  void read(rm::AmrmTokens& to) { all(to.current, to.next, to.original); }
  void read(rm::Reservation& to) { all(to.id, to.allocation); }
  void read(rm::ProxyCa& to) { all(to.certificate, to.private_key); }
  void read(rm::Version& to) { all(to.major, to.minor); }

  FieldReader& fields_;
};

std::unexpected<Error> malformed_operation(std::uint64_t kind, std::size_t bytes) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("an operation of kind {} in {} bytes is malformed: use the native "
                          "library that came with this jar",
                          kind, bytes));
}

}  // namespace

Result<void> with_transaction(std::string_view bytes, const std::function<void(Bytes)>& use) {
  constexpr std::uint64_t kDocument = std::variant_size_v<rm::Operation>;
  if (FieldReader document(bytes); document.number() == kDocument) {
    const std::string_view name = document.bytes();
    const std::string_view summary = document.bytes();
    const std::string_view original = document.bytes();
    if (!document.is_complete()) return malformed_operation(kDocument, bytes.size());
    use(as_bytes(std::string_view(document_transaction(name, summary, original))));
    return {};
  }
  FieldReader fields(bytes);
  rm::Transaction operations;
  do {
    const std::uint64_t kind = fields.number();
    auto operation = OperationReader(fields).operation(kind);
    if (!operation || fields.is_cut()) return malformed_operation(kind, bytes.size());
    operations.push_back(*std::move(operation));
  } while (!fields.is_complete());
  use(EncodedTransaction(operations).bytes());
  return {};
}

}  // namespace varve::hadoop
