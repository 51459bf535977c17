#include "varve/named_client.h"

#include <memory>
#include <string>
#include <utility>

#include "base/result.h"
#include "library/api/loop_replica.h"
#include "library/query/call_runner.h"
#include "library/state/program/program_state.h"

namespace varve {

// No request under way refers to this object, so it may end before their completions.
class LoopReplica::NamedClient final : public Client {
 public:
  NamedClient(LoopReplica& replica, std::string name) : replica_(replica), name_(std::move(name)) {}

  Result<std::string> active_address() override {
    return replica_.active().transform(
        [](ActiveReplica leader) { return std::move(leader.address); });
  }

  void query(Bytes question, Freshness wanted, QueryCompletion done) override {
    replica_.inbox_.add(question, wanted, std::move(done), false, name_);
  }
  void call_leader(Bytes message, QueryCompletion done) override {
    replica_.call_leader(message, name_, std::move(done));
  }
  QueryWatch watch_query(Bytes question, QueryCompletion on_answer, SeenAnswer seen) override {
    return replica_.watches_->start(question, std::move(on_answer), seen, name_);
  }

  Result<SchemaInfo> query_schema() override { return replica_.machine_.query_schema(); }
  Result<SchemaInfo> call_schema() override { return schema_of_calls(replica_.machine_); }
  Result<SchemaInfo> transaction_schema() override { return schema_of_machine(replica_.machine_); }

 private:
  bool send(const Sending& sending, Engine::Completion& done) override {
    return replica_.admit(replica_.queue_, {.transaction = sending.transaction, .peer = &name_},
                          done, sending.may_block);
  }
  Result<void> check_may_wait() const override {
    if (!replica_.loop_->is_current()) return ok();
    return fail(ErrorCode::kInvalidArgument,
                "a completion waits for its own replica: pass another completion there");
  }

  LoopReplica& replica_;
  const std::string name_;
};

Result<std::unique_ptr<Client>> open_client_named(Replica& replica, const std::string& name) {
  if (name.empty())
    return fail(ErrorCode::kInvalidArgument, "the empty name is that of the replica's own process");
  auto* const started = dynamic_cast<LoopReplica*>(&replica);
  if (started == nullptr)
    return fail(ErrorCode::kInvalidArgument, "expected a replica of Replica::start() or a Service");
  return std::make_unique<LoopReplica::NamedClient>(*started, name);
}

}  // namespace varve
