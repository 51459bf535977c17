// The native methods of NativeJournal.java. Every error becomes a VarveException, and no C++
// exception reaches the JVM.
#include <jni.h>

#include <chrono>
#include <exception>
#include <type_traits>

#include "hadoop/native/yarn_journal.h"

namespace {

using varve::Epoch;
using varve::Error;
using varve::ErrorCode;
using varve::hadoop::YarnJournal;

YarnJournal& journal(jlong handle) {
  return *reinterpret_cast<YarnJournal*>(handle);  // NOLINT(performance-no-int-to-ptr)
}

Epoch epoch_of(jlong reign) {
  return Epoch{static_cast<std::uint64_t>(reign)};
}

std::string from_java(JNIEnv* env, jbyteArray array) {
  const jsize size = env->GetArrayLength(array);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  env->GetByteArrayRegion(array, 0, size, reinterpret_cast<jbyte*>(bytes.data()));
  return bytes;
}

// When a function of JNI returns null, the JVM has an exception pending.
jbyteArray to_java(JNIEnv* env, const std::string& bytes) {
  const auto size = static_cast<jsize>(bytes.size());
  jbyteArray array = env->NewByteArray(size);
  if (array != nullptr)
    env->SetByteArrayRegion(array, 0, size, reinterpret_cast<const jbyte*>(bytes.data()));
  return array;
}

jobjectArray to_java(JNIEnv* env, const std::vector<std::string>& pieces) {
  jclass type = env->FindClass("[B");
  if (type == nullptr) return nullptr;
  jobjectArray all = env->NewObjectArray(static_cast<jsize>(pieces.size()), type, nullptr);
  for (std::size_t i = 0; all != nullptr && i < pieces.size(); i++) {
    jbyteArray piece = to_java(env, pieces[i]);
    if (piece == nullptr) return nullptr;
    env->SetObjectArrayElement(all, static_cast<jsize>(i), piece);
    env->DeleteLocalRef(piece);
  }
  return all;
}

jlong to_java(JNIEnv*, Epoch epoch) {
  return static_cast<jlong>(epoch.value);
}

jlong to_java(JNIEnv*, std::chrono::milliseconds time) {
  return time.count();
}

jlong to_java(JNIEnv*, std::unique_ptr<YarnJournal>& opened) {
  return reinterpret_cast<jlong>(opened.release());
}

void throw_in_java(JNIEnv* env, const Error& error) {
  jclass type = env->FindClass("varve/hadoop/VarveException");
  if (type == nullptr) return;
  jmethodID constructor = env->GetMethodID(type, "<init>", "([B)V");
  if (constructor == nullptr) return;
  jbyteArray fields = to_java(env, varve::hadoop::fields_of(error).take());
  if (fields == nullptr) return;
  jobject exception = env->NewObject(type, constructor, fields);
  if (exception != nullptr) env->Throw(static_cast<jthrowable>(exception));
}

// `call` returns a Result.
template <typename Java = void>
Java answer(JNIEnv* env, auto call) {
  try {
    auto result = call();
    if (!result)
      throw_in_java(env, result.error());
    else if constexpr (!std::is_void_v<Java>)
      return to_java(env, *result);
  } catch (const std::exception& thrown) {
    throw_in_java(env, Error(ErrorCode::kIo, thrown.what()));
  } catch (...) {
    throw_in_java(env, Error(ErrorCode::kIo, "the native library threw an unknown exception"));
  }
  return Java();
}

}  // namespace

#define NATIVE(Type, name, ...)                                             \
  extern "C" JNIEXPORT Type JNICALL Java_varve_hadoop_NativeJournal_##name( \
      [[maybe_unused]] JNIEnv* env, jclass, __VA_ARGS__)

NATIVE(jlong, open, jbyteArray settings) {
  return answer<jlong>(env, [&] { return YarnJournal::open(from_java(env, settings)); });
}

NATIVE(void, format, jlong handle) {
  answer(env, [&] { return journal(handle).format(); });
}

NATIVE(void, checkIsFormatted, jlong handle) {
  answer(env, [&] { return journal(handle).check_is_formatted(); });
}

NATIVE(void, follow, jlong handle) {
  answer(env, [&] { return journal(handle).follow(); });
}

NATIVE(jlong, lead, jlong handle) {
  return answer<jlong>(env, [&] { return journal(handle).lead(); });
}

NATIVE(void, stepDown, jlong handle, jlong reign) {
  answer(env, [&] { return journal(handle).step_down(epoch_of(reign)); });
}

NATIVE(void, resign, jlong handle, jlong reign) {
  answer(env, [&] { return journal(handle).resign(epoch_of(reign)); });
}

NATIVE(void, submit, jlong handle, jlong reign, jlong number, jbyteArray operation) {
  answer(env, [&] {
    return journal(handle).submit(epoch_of(reign), static_cast<std::uint64_t>(number),
                                  from_java(env, operation));
  });
}

NATIVE(jbyteArray, events, jlong handle) {
  return answer<jbyteArray>(
      env, [&] { return varve::Result<std::string>(journal(handle).events().take()); });
}

NATIVE(jbyteArray, storeCalls, jlong handle) {
  return answer<jbyteArray>(
      env, [&] { return varve::Result<std::string>(journal(handle).store_calls().take()); });
}

NATIVE(void, storeAnswer, jlong handle, jlong number, jbyteArray bytes) {
  answer(env, [&] {
    journal(handle).store_calls().answer(static_cast<std::uint64_t>(number), from_java(env, bytes));
    return varve::Result<void>();
  });
}

NATIVE(jbyteArray, document, jlong handle, jbyteArray name) {
  return answer<jbyteArray>(env, [&] { return journal(handle).document(from_java(env, name)); });
}

NATIVE(void, keepLease, jlong handle) {
  answer(env, [&] { return journal(handle).keep_lease(); });
}

NATIVE(jobjectArray, changes, jlong handle) {
  return answer<jobjectArray>(env, [&] { return journal(handle).changes(); });
}

NATIVE(void, forget, jlong handle) {
  journal(handle).forget();
}

NATIVE(jbyteArray, gauges, jlong handle) {
  return answer<jbyteArray>(env, [&] { return journal(handle).gauges(); });
}

NATIVE(jbyteArray, active, jlong handle) {
  return answer<jbyteArray>(env, [&] { return journal(handle).active(); });
}

NATIVE(jlong, leaseMs, jlong handle) {
  return answer<jlong>(env, [&] { return journal(handle).lease(); });
}

NATIVE(void, close, jlong handle) {
  answer(env, [&] { return journal(handle).close(); });
}

NATIVE(void, free, jlong handle) {
  delete &journal(handle);
}
