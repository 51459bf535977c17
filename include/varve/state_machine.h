// The state that Varve keeps: your class. When it is made of maps of Cap'n Proto records, derive it
// from RecordState (varve/record_state.h), which needs only apply(). Otherwise PersistentMap
// (varve/persistent_map.h) is a map with the freeze() that is needed here.
#pragma once

#include <atomic>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "varve/detail/machine_hooks.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/types.h"

namespace varve {

// The answer of apply() to the submitter. Varve does not look into it.
struct Reply {
  std::uint64_t code = 0;
  std::string data;
};

// Thrown out of apply() of a RecordState, it undoes the transaction, and the submitter gets
// `reply`. It is no std::exception, so a handler for those lets it pass.
//
//   if (!has_room(task)) throw varve::Rollback({.code = kNoRoom});
struct Rollback {
  explicit Rollback(Reply its_reply) : reply(std::move(its_reply)) {}
  Reply reply;
};

// The state as it was at one txid. It never changes, and any thread may read and destroy it.
class StateView {
 public:
  virtual ~StateView() = default;
};

// The types of your transactions and image records. They are stored in every segment and image, so
// that `varve log cat` prints fields by name years later. Transactions and records must then be in
// the encoding of varve/capnp.h, whose schema_of() fills this struct.
struct SchemaInfo {
  // A CodeGeneratorRequest as `capnp compile -o-` writes it. Empty: the viewers print hex.
  std::string compiled;
  std::uint64_t transaction_type = 0;  // type id of the struct at each transaction's root
  std::string name;                    // for people: "resource-manager"
  std::uint64_t answer_type = 0;       // in query_schema(): of the struct in answers; 0: bytes
};

// The versions of your rules that a program can run. See StateMachine::versions().
struct Versions {
  std::uint32_t oldest = 1;
  std::uint32_t newest = 1;
};

// See StateMachine::add_checksums().
struct PartChecksum {
  std::string_view name;  // lives as long as the state machine
  std::uint64_t value = 0;
};

// How Varve makes sure that an image has the state of its txid. See StateMachine::image_check().
enum class ImageCheck : std::uint8_t {
  // As kChecksums. Varve also runs the producers for 256 KiB right after freeze_for_image(), on
  // a worker thread. Other records in the image fail the checkpoint.
  kRecords,
  // The image has the state's checksums. The same build refuses it when it loads another state.
  kChecksums,
  kNone,  // for a view that shares nothing with the state that apply() could change
};

// Threads: one thread, named "varve-loop", calls everything but validate() and query(). The
// producers that save() gives away run on worker threads while apply() goes on, so they may read
// nothing but the view. The consumers that load() gives away run on worker threads between load()
// and finish_load().
//
// Errors:  when the state cannot take a transaction, apply() says so in its Reply, and it must say
//          the same on every replica. An exception out of apply() is a bug, and the transaction is
//          durable already. A RecordState undoes that transaction, and its submitter gets kRefused.
//          Varve cannot undo a transaction of any other machine. Then the engine applies nothing
//          more and writes no image. Status::role is kFailed, and Status::failure names the
//          transaction. Transactions under way end with kOutcomeUnknown, later ones with kClosed.
//          Do not serve the state any more: it is as the exception left it. The next leader or
//          start of the same build skips the transaction if it fails again, or has crashed twice.
//          docs/programming/change-your-program.md names the cases that need an operator.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  virtual SchemaInfo schema() const = 0;

  // Looks at a transaction before it is durable. An error refuses this one alone, with kRefused.
  // It runs on the threads that submit, several at once, while apply() changes the state: do not
  // read the state here without a lock of your own. The bytes have the alignment that the submitter
  // gave them. See check_message() in varve/capnp.h.
  // Without a compiled schema, a replica also asks it on "varve-loop" before it applies what
  // another build has written. An error stops that replica as outdated.
  virtual Result<void> validate(Bytes /*transaction*/) const { return {}; }

  // Applies one committed transaction. The result must depend on nothing but the state and these
  // bytes: no clock, no random number. `transaction` is 8-byte aligned, and valid during the call
  // only.
  virtual Reply apply(TxId txid, Bytes transaction) = 0;

  // A view of the state as it is now. Must be quick, however large the state is.
  virtual std::shared_ptr<const StateView> freeze() = 0;

  // Declares the sections of `view` (see ImageSink). Equal states must give equal records in the
  // same order.
  virtual void save(std::shared_ptr<const StateView> view, ImageSink& sink) const = 0;

  // Forgets the state and declares the consumers of an image's sections. The consumers run, and
  // then finish_load(). After an error in any of them comes another load(), of an older image, or
  // reset().
  virtual Result<void> load(ImageSource& source) = 0;
  virtual Result<void> finish_load() = 0;

  // Forgets everything: the state before transaction 1.
  virtual void reset() = 0;

  // Varve refuses a transaction with a field that your schema does not have, and stops before one
  // that is in the log. True: your program stores such fields without reading them, so they pass.
  // Unknown members of unions and unknown enumerants never pass. Any thread.
  virtual bool keeps_unknown_fields() const { return false; }

  // When apply() shall do something else with the same transaction, raise `newest`, keep the old
  // rules, and ask version() which ones hold. A new log begins with the newest version. An old one
  // keeps its version until Engine::finalize_upgrade() or `varve ha finalize-upgrade`. A program
  // stops at a part of the log whose version it cannot run.
  virtual Versions versions() const { return {}; }
  // Changes the state for version `to`, once for each step, at the same place of the log on every
  // replica. It has the duties of apply(). A new log needs no step.
  virtual void upgrade(std::uint32_t /*to*/) {}
  // The version in force at this place of the log, also in a replay and in load(). Any thread. In a
  // query or a call it is that of the view. If save() needs it, let freeze() put it into the view.
  std::uint32_t version() const {
    if (const auto* view = detail::MachineHooks::facts_of_view(*this)) return view->version;
    return std::atomic_ref(version_in_force_).load(std::memory_order_relaxed);
  }

  // Adds a checksum for each part of the state. Equal parts must give equal ones. It is called
  // after each frame, so keep them up to date in apply(). The log has them, so a replica notices
  // that it replays the log in another way (Options::accept_changed_replay). A RecordState has
  // them. Without them Varve compares the replies.
  virtual void add_checksums(std::vector<PartChecksum>& /*parts*/) const {}

  // Answers a question of Client::query() from `view`, which freeze() has made. It runs on worker
  // threads, several at once, while apply() goes on: read nothing but the view. The bytes come
  // from a client unchecked, 8-byte aligned. An error or an exception fails this query alone.
  // caller_of_query() in varve/query.h tells who asks.
  virtual Result<Reply> query(const StateView& /*view*/, Bytes /*question*/) const {
    return fail(ErrorCode::kRefused, "this program answers no queries");
  }
  // By this `varve query` makes a question of JSON. SchemaInfo::transaction_type is the type of the
  // questions. It is stored nowhere. Empty: the questions are plain bytes.
  virtual SchemaInfo query_schema() const { return {}; }

  // The view that save() gets. It is needed only for images and for comparisons of replicas, so it
  // may cost more than that of freeze(), which readers get up to 1,000 times a second.
  virtual std::shared_ptr<const StateView> freeze_for_image() { return freeze(); }

  virtual ImageCheck image_check() const { return ImageCheck::kRecords; }

 private:
  friend class ProgramState;
  friend struct detail::MachineHooks;
  // For the binding of a language that keeps a copy of version(). It must not throw.
  virtual void version_has_changed() {}

  mutable std::uint32_t version_in_force_ = 1;
  mutable detail::MachineHooks hooks_of_varve_;
};

inline detail::MachineHooks& detail::MachineHooks::of(const StateMachine& machine) {
  return machine.hooks_of_varve_;
}

// For a factory whose callers see only a base class. A start checks the members of a RecordState,
// so it needs either the program's own class, or a state that this function has made.
template <std::derived_from<StateMachine> State, typename... Arguments>
std::unique_ptr<State> make_state(Arguments&&... arguments) {
  auto state = std::make_unique<State>(std::forward<Arguments>(arguments)...);
  [[maybe_unused]] const detail::SizedState sized(*state);
  return state;
}

// For apply(): the name in the certificate of the transaction's submitter, as the log has it. The
// name is empty without TLS, for a replica's own process, for an expiry, and in the replay of a log
// from before feature version 6. Outside apply() it throws std::logic_error: a query has
// caller_of_query(), and a SubmitterRule refuses by name before the log.
std::string submitter_of(const StateMachine& machine);

}  // namespace varve
