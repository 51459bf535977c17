// How the library reaches the members of varve/calls.h.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <type_traits>
#include <typeindex>
#include <utility>

#include "varve/capnp.h"
#include "varve/replica.h"

namespace varve {

class Call;

namespace detail {

// What the calls of one term share.
struct CallTerm {
  explicit CallTerm(Reign its_reign) : reign(std::move(its_reign)) {}

  const Reign reign;
  std::mutex mutex;
  std::map<std::type_index, std::shared_ptr<void>> data;  // under mutex
};

class CallHook {
 public:
  virtual Result<Reply> answer(Call& call, Bytes message) const = 0;
  virtual SchemaInfo schema() const = 0;

 protected:
  explicit CallHook(StateMachine& machine);
  ~CallHook() = default;
};

class SubmitterHook {
 public:
  virtual Result<void> check(const std::string& submitter, Bytes transaction) const = 0;

 protected:
  explicit SubmitterHook(StateMachine& machine);
  ~SubmitterHook() = default;
};

// Gives checked bytes to a function that takes the Reader of `Message`, or Bytes for void.
template <typename Message>
struct Typed {
  using Reader = typename Message::Reader;
  template <typename Use>
  static std::invoke_result_t<Use, Reader> pass(Bytes bytes, UnknownFields unknown,
                                                const Use& use) {
    if (Result<void> known = check_message<Message>(bytes, unknown); !known)
      return fail(known.error());
    MessageView message(bytes, MessageView::kUnlimited);
    return use(message.root<Message>());
  }
};

template <>
struct Typed<void> {
  using Reader = Bytes;
  template <typename Use>
  static auto pass(Bytes bytes, UnknownFields /*unknown*/, const Use& use) {
    return use(bytes);
  }
};

}  // namespace detail
}  // namespace varve
