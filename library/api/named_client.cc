#include "varve/named_client.h"

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "base/result.h"
#include "library/api/loop_replica.h"
#include "library/query/call_runner.h"
#include "library/state/program_state.h"

namespace varve {

// No request under way refers to this object, so it may end before their completions.
class LoopReplica::NamedClient final : public Client {
 public:
  NamedClient(LoopReplica& replica, std::string name) : replica_(replica), name_(std::move(name)) {}

  using Client::submit;
  void submit(Bytes transaction, Engine::Completion done) override {
    admit(transaction, done, true);
  }
  bool try_submit(Bytes transaction, Engine::Completion done) override {
    return admit(transaction, done, false);
  }
  Result<Committed> submit(Bytes transaction) override {
    return wait_for<Committed>([&](auto done) { submit(transaction, std::move(done)); });
  }
  // The base class would wait here, which a completion must not do.
  void submit(Bytes transaction, Within /*deadline*/, Engine::Completion done) override {
    submit(transaction, std::move(done));
  }
  Result<std::string> active_address() override {
    return replica_.active().map([](ActiveReplica leader) { return std::move(leader.address); });
  }

  void query(Bytes question, Freshness wanted, QueryCompletion done) override {
    replica_.inbox_.add(question, wanted, std::move(done), false, name_);
  }
  Result<Answer> query(Bytes question, Freshness wanted) override {
    return wait_for<Answer>([&](auto done) { query(question, wanted, std::move(done)); });
  }
  void call_leader(Bytes message, QueryCompletion done) override {
    replica_.call_leader(message, name_, std::move(done));
  }
  Result<Answer> call_leader(Bytes message) override {
    return wait_for<Answer>([&](auto done) { call_leader(message, std::move(done)); });
  }
  QueryWatch watch_query(Bytes question, QueryCompletion on_answer, SeenAnswer seen) override {
    return replica_.watches_->start(question, std::move(on_answer), seen, name_);
  }

  Result<SchemaInfo> query_schema() override { return replica_.machine().query_schema(); }
  Result<SchemaInfo> schema_of_leader_calls() override {
    return schema_of_calls(replica_.machine());
  }
  Result<SchemaInfo> schema_of_leader_transactions() override {
    return schema_of_machine(replica_.machine());
  }

 private:
  bool admit(Bytes transaction, Engine::Completion& done, bool may_wait) {
    return replica_.admit(replica_.queue(), {.transaction = transaction, .peer = &name_}, done,
                          may_wait);
  }

  // Calls `ask` with a completion, and blocks until that completion is called.
  template <typename T, typename Ask>
  Result<T> wait_for(const Ask& ask) {
    if (replica_.loop().is_current())
      return fail(ErrorCode::kInvalidArgument,
                  "a completion waits for its own replica: pass another completion there");
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    ask([promise](Result<T> done) { promise->set_value(std::move(done)); });
    return promise->get_future().get();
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
