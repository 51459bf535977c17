// What the native methods of both jars share. Every error becomes a VarveException, and no C++
// exception reaches the JVM. Texts cross as UTF-8 in byte arrays, because JNI's strings have
// another encoding.
#pragma once

#include <jni.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/out_of_memory.h"
#include "java/native/event_queue.h"
#include "varve/error.h"

namespace varve::java {

inline std::string from_java(JNIEnv* env, jbyteArray array) {
  const jsize size = env->GetArrayLength(array);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  env->GetByteArrayRegion(array, 0, size, reinterpret_cast<jbyte*>(bytes.data()));
  return bytes;
}

// When a function of JNI returns null, the JVM has an exception pending.
inline jbyteArray to_java(JNIEnv* env, std::string_view bytes) {
  // No JVM has arrays of the largest size, so too many bytes give an OutOfMemoryError.
  const auto size =
      static_cast<jsize>(std::min<std::size_t>(bytes.size(), std::numeric_limits<jsize>::max()));
  jbyteArray array = env->NewByteArray(size);
  if (array != nullptr)
    env->SetByteArrayRegion(array, 0, size, reinterpret_cast<const jbyte*>(bytes.data()));
  return array;
}

inline jobjectArray to_java(JNIEnv* env, const std::vector<std::string>& pieces) {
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

// The next events. They stay in the queue when the heap has no room for them.
inline jbyteArray to_java(JNIEnv* env, EventQueue* events) {
  std::string piece = events->take();
  jbyteArray array = to_java(env, piece);
  if (array == nullptr) events->put_back(std::move(piece));
  return array;
}

inline jobject to_java(JNIEnv*, jobject local) {
  return local;
}
inline jboolean to_java(JNIEnv*, bool value) {
  return value ? JNI_TRUE : JNI_FALSE;
}
inline jlong to_java(JNIEnv*, std::uint64_t number) {
  return static_cast<jlong>(number);
}
inline jlong to_java(JNIEnv*, Epoch epoch) {
  return static_cast<jlong>(epoch.value);
}
inline jlong to_java(JNIEnv*, TxId txid) {
  return static_cast<jlong>(txid.value);
}
inline jlong to_java(JNIEnv*, std::chrono::milliseconds time) {
  return time.count();
}

// Java owns the object from now on, as a number: see Handle.java.
template <typename T>
jlong to_java(JNIEnv*, std::unique_ptr<T>& opened) {
  return reinterpret_cast<jlong>(opened.release());
}
template <typename T>
T& object_of(jlong handle) {
  return *reinterpret_cast<T*>(handle);  // NOLINT(performance-no-int-to-ptr)
}

inline void throw_in_java(JNIEnv* env, const char* exception_class, const Error& error) {
  if (env->ExceptionCheck() == JNI_TRUE) return;
  jclass type = env->FindClass(exception_class);
  if (type == nullptr) return;
  jmethodID constructor = env->GetMethodID(type, "<init>", "([B)V");
  if (constructor == nullptr) return;
  jbyteArray fields = to_java(env, fields_of(error).take());
  if (fields == nullptr) return;
  jobject exception = env->NewObject(type, constructor, fields);
  if (exception != nullptr) env->Throw(static_cast<jthrowable>(exception));
}

// The body of a native method. `call` returns a Result.
template <typename Java>
Java answer_or_throw(JNIEnv* env, const char* exception_class, auto call) {
  try {
    auto result = call();
    if (!result)
      throw_in_java(env, exception_class, result.error());
    else if constexpr (!std::is_void_v<Java>)
      return to_java(env, *result);
  } catch (const std::exception& thrown) {
    throw_in_java(env, exception_class, Error(ErrorCode::kIo, text_of_exception(thrown)));
  } catch (...) {
    throw_in_java(env, exception_class,
                  Error(ErrorCode::kIo, "the native library threw an unknown exception"));
  }
  return Java();
}

}  // namespace varve::java
