// Requests that reach the leader and are not logged, and who may submit what:
// docs/programming/resource-manager.md. A state machine has at most one Calls and one SubmitterRule
// as members.
//
//   varve::Calls<Heartbeat, Orders> calls{*this, [this](varve::Call& call, Heartbeat::Reader) {
//     return varve::Reply{leases.renew(call, call.caller()) ? kFine : kUnknownWorker};
//   }};
//
//   varve::Result<varve::Answer> orders = client->call_leader(heartbeat);
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <type_traits>
#include <typeindex>
#include <utility>
#include <vector>

#include "varve/capnp.h"
#include "varve/detail/call_hooks.h"
#include "varve/replica.h"

namespace varve {

// One call at the leader. A Call is valid until the program's function returns.
class Call {
 public:
  Call(const std::string& caller, const View& view, detail::CallTerm& term)
      : caller_(caller), view_(view), term_(term) {}

  // The name in the caller's certificate; empty without TLS. Of several names, the caller gets the
  // first entry of `writers` that the certificate has, or else the certificate's first name below a
  // domain of `writers`. A SubmitterRule and caller_of_query() get the same name.
  const std::string& caller() const { return caller_; }
  // The view shows each transaction that was acknowledged before the call was sent:
  // jobs.in(call.view()).
  const StateView& view() const { return *view_.state(); }
  const Reign& reign() const { return term_.reign; }

  // One T for all calls of this term; the next term gets a new T. Calls run at the same time, so
  // give T a lock. The T is destroyed on the thread of standby(), when the term's last call has
  // ended.
  template <typename T>
  T& term_data() const {
    const std::scoped_lock lock(term_.mutex);
    std::shared_ptr<void>& data = term_.data[typeid(T)];
    if (data == nullptr) data = std::make_shared<T>();
    return *static_cast<T*>(data.get());
  }

  // Drops the answer. The client sends the call again, to whichever replica leads by then.
  void ask_again() { asks_again_ = true; }
  bool asks_again() const { return asks_again_; }

 private:
  const std::string& caller_;
  const View& view_;
  detail::CallTerm& term_;
  bool asks_again_ = false;
};

// Answers Client::call_leader(), `varve call` and POST /v1/call. A caller needs the right of a
// writer. Message, and Answer in Reply::data: Cap'n Proto structs, or void for plain bytes.
//
// Threads: the function runs on worker threads, several at once. The function reads the state only
//          through the view, and a change fails. The function may submit through the Reign, and
//          wait for the result.
// Errors:  an error or an exception fails this call alone. A call may run twice after a failover.
template <typename Message = void, typename Answer = void>
class Calls final : private detail::CallHook {
 public:
  using Function = std::function<Result<Reply>(Call&, typename detail::Typed<Message>::Reader)>;

  Calls(StateMachine& machine, Function function)
      : CallHook(machine), function_(std::move(function)) {
    detail::note_member(machine, *this);
  }
  Calls(const Calls&) = delete;

 private:
  Result<Reply> answer(Call& call, Bytes message) const override {
    return detail::Typed<Message>::pass(message, UnknownFields::kRefused,
                                        [&](auto read) { return function_(call, read); });
  }
  SchemaInfo schema() const override {
    if constexpr (std::is_void_v<Message>) {
      return {};
    } else if constexpr (std::is_void_v<Answer>) {
      return schema_of<Message>();
    } else {
      SchemaInfo both = schema_of<Message, Answer>();
      both.answer_type = capnp::typeId<Answer>();
      return both;
    }
  }

  const Function function_;
};

// Refuses a client's transaction by the name in its certificate, before the log. The name is empty
// without TLS. The replica that has seen the certificate asks the rule after validate(), and the
// rule has the threads and the duties of validate(). A transaction that a replica submits itself
// always passes.
template <typename Transaction = void>
class SubmitterRule final : private detail::SubmitterHook {
 public:
  using Function = std::function<Result<void>(const std::string& submitter,
                                              typename detail::Typed<Transaction>::Reader)>;

  SubmitterRule(StateMachine& machine, Function function)
      : SubmitterHook(machine), function_(std::move(function)) {
    detail::note_member(machine, *this);
  }
  SubmitterRule(const SubmitterRule&) = delete;

 private:
  Result<void> check(const std::string& submitter, Bytes transaction) const override {
    return detail::Typed<Transaction>::pass(transaction, UnknownFields::kKept,
                                            [&](auto read) { return function_(submitter, read); });
  }

  const Function function_;
};

}  // namespace varve
