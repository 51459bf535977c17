// The native methods of Native.java.
#include <jni.h>
#include <openssl/crypto.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "java/native/java_machine.h"
#include "java/native/named_options.h"
#include "java/native/native_methods.h"
#include "java/native/session.h"
#include "library/records/change_rule.h"
#include "varve/query.h"
#include "varve/timers.h"

namespace varve::java {
namespace {

constexpr const char* kVarveException = "varve/VarveException";

Session& session_of(jlong handle) {
  return object_of<Session>(handle);
}

std::uint64_t unsigned_of(jlong number) {
  return static_cast<std::uint64_t>(number);
}

// A state machine that waited for the library would wait for its own thread.
template <typename Java = void>
Java answer(JNIEnv* env, auto call) {
  return answer_or_throw<Java>(env, kVarveException, [&]() -> decltype(call()) {
    if (this_thread_is_inside() == Inside::kStateMachine)
      return fail(ErrorCode::kInvalidArgument,
                  "a method of a StateMachine or a View has called Varve; do it on another thread");
    return call();
  });
}

template <typename Java = void>
Java ask_replica(JNIEnv* env, jlong handle, auto call) {
  return answer<Java>(env, [&] {
    return session_of(handle).service().and_then(
        [&](Service* one) { return call(one->replica()); });
  });
}

// As Freshness.java has it.
Freshness freshness_of(jboolean latest, jlong txid, jlong within_ms) {
  Freshness wanted = Latest{};
  if (latest == JNI_FALSE) wanted = AtLeast{TxId{unsigned_of(txid)}};
  if (within_ms != std::numeric_limits<jlong>::min())
    std::visit([&](auto& one) { one.within = std::chrono::milliseconds(within_ms); }, wanted);
  return wanted;
}

// As Status.java reads it.
std::string status_of(Service* service) {
  const Status status = service->replica().status();
  FieldWriter out;
  out.number(status.role).bytes(status.failure).number(status.epoch.value);
  out.number(status.applied.value).number(status.behind.transactions);
  out.number(status.program.version).number(status.lease.count());
  out.number(status.checkpoint.last_txid.value).bytes(status.checkpoint.last_error);
  out.number(service->replica().port()).number(service->http_port());
  out.number(status.skips.count);
  return out.take();
}

// As LogReader.java and LogEntry.java read them.
Result<std::string> next_entries_of(LogReader& reader, std::chrono::milliseconds patience) {
  ASSIGN_OR_RETURN(const std::vector<LogEntry> entries, reader.next(patience));
  const std::vector<TxId> skipped = reader.skipped();
  FieldWriter out;
  out.bytes(reader.token()).number(skipped.size());
  for (const TxId txid : skipped) out.number(txid.value);
  for (const LogEntry& entry : entries) {
    out.number(entry.txid.value).number(entry.epoch.value).number(entry.wall_us);
    out.bytes(entry.submitter).bytes(as_text(entry.transaction)).number(entry.expired.size());
    for (const ExpiredTimer& timer : entry.expired) out.bytes(timer.set).bytes(timer.key);
  }
  return out.take();
}

}  // namespace

#define NATIVE(Type, name, ...)                                                            \
  extern "C" JNIEXPORT Type JNICALL Java_varve_Native_##name([[maybe_unused]] JNIEnv* env, \
                                                             jclass __VA_OPT__(, ) __VA_ARGS__)

NATIVE(jlong, create) {
  // A JVM may exit while Varve's threads run, so OpenSSL must not free its tables then.
  ::OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  return answer<jlong>(env, [] { return Result<std::unique_ptr<Session>>(new Session()); });
}

NATIVE(jbyteArray, callerOfQuery) {
  return answer_or_throw<jbyteArray>(env, kVarveException,
                                     [] { return Result<std::string>(caller_of_query()); });
}

NATIVE(jbyteArray, submitter) {
  return answer_or_throw<jbyteArray>(env, kVarveException, []() -> Result<std::string> {
    ASSIGN_OR_RETURN(const Running running, Running::on_this_thread());
    return submitter_of(*running.machine);
  });
}

NATIVE(jlong, transactionTime) {
  return answer_or_throw<jlong>(env, kVarveException, []() -> Result<std::uint64_t> {
    ASSIGN_OR_RETURN(const Running running, Running::on_this_thread());
    return static_cast<std::uint64_t>(
        transaction_time(*running.machine).time_since_epoch().count());
  });
}

NATIVE(jlong, queryTime) {
  return answer_or_throw<jlong>(env, kVarveException, []() -> Result<std::uint64_t> {
    return static_cast<std::uint64_t>(query_time().time_since_epoch().count());
  });
}

NATIVE(jint, featureVersion) {
  const JavaMachine* const machine = Running::machine_in_transaction();
  return static_cast<jint>(machine == nullptr ? newest_level() : feature_version_of(*machine));
}

NATIVE(jlong, timers, jint set, jint verb, jbyteArray key, jlong number) {
  return answer_or_throw<jlong>(env, kVarveException, [&]() -> Result<std::uint64_t> {
    ASSIGN_OR_RETURN(const Running running, Running::on_this_thread());
    try {
      return running.machine->serve_timers({static_cast<std::size_t>(set),
                                            static_cast<JavaTimers::Verb>(verb),
                                            from_java(env, key), number});
    } catch (const std::bad_alloc&) {
      // The exception comes back out of apply(), and is judged by its type there.
      if (jclass type = env->FindClass("java/lang/OutOfMemoryError"))
        env->ThrowNew(type, "the native memory for a timer");
      return 0;
    }
  });
}

NATIVE(void, startReplica, jlong handle, jbyteArray options, jobject callbacks, jbyteArray traits,
       jobject exchange) {
  answer(env, [&] {
    const auto peer = std::make_shared<const JavaObject>(env, callbacks);
    const std::span memory(static_cast<char*>(env->GetDirectBufferAddress(exchange)),
                           unsigned_of(env->GetDirectBufferCapacity(exchange)));
    return session_of(handle).start_replica(
        from_java(env, options), peer,
        std::make_unique<JavaMachine>(peer, from_java(env, traits), memory));
  });
}

NATIVE(void, openClient, jlong handle, jbyteArray options, jobject peer) {
  answer(env, [&] {
    return session_of(handle).open_client(from_java(env, options),
                                          std::make_shared<const JavaObject>(env, peer));
  });
}

NATIVE(jboolean, submit, jlong handle, jlong epoch, jlong number, jlong heard,
       jbyteArray transaction) {
  return answer<jboolean>(env, [&] {
    return session_of(handle).submit(Epoch{unsigned_of(epoch)},
                                     {unsigned_of(number), unsigned_of(heard)},
                                     as_bytes(from_java(env, transaction)));
  });
}

NATIVE(void, refuse, jlong handle, jlong epoch, jlong number, jlong heard) {
  answer(env, [&] {
    session_of(handle).refuse(
        Epoch{unsigned_of(epoch)}, {unsigned_of(number), unsigned_of(heard)},
        Error(ErrorCode::kBusy, "not submitted: the queue is full, and the thread is interrupted"));
    return ok();
  });
}

NATIVE(void, query, jlong handle, jlong operation, jbyteArray caller, jbyteArray question,
       jboolean latest, jlong txid, jlong within_ms) {
  answer(env, [&] {
    return session_of(handle).query(unsigned_of(operation), from_java(env, caller),
                                    as_bytes(from_java(env, question)),
                                    freshness_of(latest, txid, within_ms));
  });
}

NATIVE(void, call, jlong handle, jlong operation, jbyteArray caller, jbyteArray message) {
  answer(env, [&] {
    return session_of(handle).call(unsigned_of(operation), from_java(env, caller),
                                   as_bytes(from_java(env, message)));
  });
}

NATIVE(void, watch, jlong handle, jlong operation, jbyteArray question) {
  answer(env, [&] {
    return session_of(handle).watch(unsigned_of(operation), as_bytes(from_java(env, question)));
  });
}

NATIVE(void, unwatch, jlong handle, jlong operation) {
  answer(env, [&] {
    session_of(handle).unwatch(unsigned_of(operation));
    return ok();
  });
}

NATIVE(void, openReader, jlong handle, jbyteArray options, jobject peer, jbyteArray token,
       jlong from, jboolean with_expiries) {
  answer(env, [&] {
    LogReaderOptions place;
    place.token = from_java(env, token);
    place.from = TxId{unsigned_of(from)};
    place.with_expiries = with_expiries == JNI_TRUE;
    return session_of(handle).open_reader(
        from_java(env, options), std::make_shared<const JavaObject>(env, peer), std::move(place));
  });
}

NATIVE(jbyteArray, nextEntries, jlong handle, jlong patience_ms) {
  return answer<jbyteArray>(env, [&] {
    return next_entries_of(session_of(handle).reader(), std::chrono::milliseconds(patience_ms));
  });
}

NATIVE(void, readState, jlong handle, jlong operation, jbyteArray question) {
  answer(env, [&] {
    session_of(handle).read_state(unsigned_of(operation), as_bytes(from_java(env, question)));
    return ok();
  });
}

NATIVE(void, openChanges, jlong handle, jbyteArray options, jobject peer, jbyteArray question) {
  answer(env, [&] {
    return session_of(handle).open_changes(from_java(env, options),
                                           std::make_shared<const JavaObject>(env, peer),
                                           from_java(env, question));
  });
}

NATIVE(jbyteArray, nextChanges, jlong handle, jlong patience_ms) {
  return answer<jbyteArray>(env, [&] {
    return session_of(handle).changes().next_encoded(std::chrono::milliseconds(patience_ms));
  });
}

NATIVE(jobject, view, jlong handle, jboolean latest, jlong txid, jlong within_ms) {
  return ask_replica<jobject>(env, handle, [&](Replica& replica) -> Result<jobject> {
    ASSIGN_OR_RETURN(const View view, std::visit([&](auto wanted) { return replica.view(wanted); },
                                                 freshness_of(latest, txid, within_ms)));
    if (view.state() == nullptr) return fail(ErrorCode::kBusy, "this replica has no state yet");
    ASSIGN_OR_RETURN(const SharedObject object, view.as<JavaView>().get());
    return env->NewLocalRef(object->get());
  });
}

NATIVE(jbyteArray, events, jlong handle) {
  return answer<jbyteArray>(env, [&] { return Result<EventQueue*>(&session_of(handle).events()); });
}

NATIVE(jboolean, holds, jlong handle, jlong epoch) {
  return answer<jboolean>(env, [&] {
    const std::optional<Reign> reign = session_of(handle).reign(Epoch{unsigned_of(epoch)});
    return Result<bool>(reign && reign->holds());
  });
}

NATIVE(void, awaitHold, jlong handle, jlong epoch) {
  answer(env, [&]() -> Result<void> {
    const std::optional<Reign> reign = session_of(handle).reign(Epoch{unsigned_of(epoch)});
    if (!reign) return fail(ErrorCode::kNotActive, "this leadership is over");
    return reign->wait_until_it_holds();
  });
}

NATIVE(void, lead, jlong handle) {
  ask_replica(env, handle, [](Replica& replica) { return replica.lead(); });
}

NATIVE(void, stepDown, jlong handle) {
  ask_replica(env, handle, [](Replica& replica) { return replica.step_down(); });
}

NATIVE(void, resign, jlong handle, jbyteArray why) {
  ask_replica(env, handle, [&](Replica& replica) { return replica.resign(from_java(env, why)); });
}

NATIVE(void, transferTo, jlong handle, jbyteArray name) {
  ask_replica(env, handle,
              [&](Replica& replica) { return replica.transfer_to(from_java(env, name)); });
}

NATIVE(jlong, checkpoint, jlong handle) {
  return ask_replica<jlong>(env, handle, [](Replica& replica) { return replica.checkpoint(); });
}

NATIVE(void, finalizeUpgrade, jlong handle) {
  ask_replica(env, handle, [](Replica& replica) { return replica.finalize_upgrade(); });
}

NATIVE(jlong, outcome, jlong handle, jbyteArray ticket) {
  return ask_replica<jlong>(env, handle, [&](Replica& replica) -> Result<std::uint64_t> {
    const std::string bytes = from_java(env, ticket);
    if (bytes.size() != sizeof(Ticket))
      return fail(ErrorCode::kInvalidArgument, "these bytes are no ticket");
    ASSIGN_OR_RETURN(const Outcome outcome, replica.outcome(load_as<Ticket>(as_bytes(bytes))));
    return static_cast<std::uint64_t>(outcome);
  });
}

NATIVE(void, reload, jlong handle) {
  answer(env, [&] {
    return session_of(handle).service().and_then([](Service* one) { return one->reload(); });
  });
}

NATIVE(jbyteArray, status, jlong handle) {
  return answer<jbyteArray>(env, [&] { return session_of(handle).service().transform(status_of); });
}

NATIVE(jbyteArray, leader, jlong handle) {
  return ask_replica<jbyteArray>(env, handle, [](Replica& replica) -> Result<std::string> {
    ASSIGN_OR_RETURN(const ActiveReplica active, replica.active());
    return active.name;
  });
}

NATIVE(jint, inside) {
  return static_cast<jint>(this_thread_is_inside());
}

NATIVE(void, close, jlong handle) {
  answer(env, [&] { return session_of(handle).close(); });
}

NATIVE(void, cutCloseShort, jlong handle) {
  answer(env, [&] { return session_of(handle).cut_close_short(); });
}

NATIVE(void, unused, jlong handle) {
  answer_or_throw<void>(env, kVarveException, [&] {
    session_of(handle).events().unused();
    return ok();
  });
}

NATIVE(void, stop, jlong handle) {
  answer(env, [&] {
    session_of(handle).stop();
    session_of(handle).events().unused();
    return ok();
  });
}

NATIVE(void, free, jlong handle) {
  delete &session_of(handle);
}

}  // namespace varve::java
