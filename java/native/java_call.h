// Calls from Varve's threads into the JVM.
//
// Threads: any. A thread of Varve is attached to the JVM as a daemon when it first needs that, and
//          is detached when it ends. It gets the context class loader of the program.
// Errors:  a Throwable becomes kRefused with its text. None stays pending.
#pragma once

#include <jni.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve::java {

// Keeps a Java object alive. Any thread may destroy it.
class JavaObject {
 public:
  JavaObject(JNIEnv* env, jobject object);
  ~JavaObject();
  JavaObject(const JavaObject&) = delete;

  JavaVM* vm() const { return vm_; }
  jobject get() const { return object_; }

 private:
  JavaVM* vm_ = nullptr;
  jobject object_;
};
using SharedObject = std::shared_ptr<const JavaObject>;

// A method of Peer.java or Callbacks.java. It returns an object, or nothing.
struct JavaMethod {
  const char* name;
  std::string_view signature;
  mutable std::atomic<jmethodID> id = nullptr;  // looked up by the first call
};

// Whose code a thread runs. Native.java has the same numbers.
enum class Inside : std::uint8_t { kNothing, kListener, kStateMachine };
Inside this_thread_is_inside();

// One call of a method of `peer`. It owns the local references of the arguments and the result: an
// attached thread never returns to Java, so the JVM would keep them for ever.
class JavaCall {
 public:
  explicit JavaCall(const JavaObject& peer, Inside inside = Inside::kStateMachine);
  ~JavaCall();
  JavaCall(const JavaCall&) = delete;

  // An argument is a jint, a jlong, a jobject, or a string_view, which becomes a byte array. A span
  // becomes a direct buffer, which Java must not keep.
  template <typename... Arguments>
  Result<jobject> invoke(const JavaMethod& method, Arguments... arguments) {
    if (env_ == nullptr) return fail(ErrorCode::kRefused, "the JVM has no room for a thread");
    const std::array<jvalue, sizeof...(Arguments) + 1> values{value_of(arguments)...};
    return invoke_with(method, values.data());
  }

  // True: the last invoke() has failed for a full heap.
  bool lacks_memory() const { return lacks_memory_ || env_ == nullptr; }
  // The exception of the last invoke() that has failed, or null.
  jobject exception() const { return exception_; }

  // These two take the result of invoke(). Null gives no bytes, and no object.
  std::string bytes_of(jobject array) const;
  SharedObject keep(jobject object) const;

 private:
  static jvalue value_of(jint number) { return {.i = number}; }
  static jvalue value_of(jlong number) { return {.j = number}; }
  static jvalue value_of(jobject object) { return {.l = object}; }
  jvalue value_of(std::string_view bytes);
  jvalue value_of(std::span<char> memory);

  Result<jobject> invoke_with(const JavaMethod& method, const jvalue* values);
  jobject call(const JavaMethod& method, const jvalue* values);
  Error take_exception();
  jobject own(jobject local);

  JNIEnv* env_;
  jobject peer_;
  Inside before_;
  jobject exception_ = nullptr;
  bool lacks_memory_ = false;
  bool lacks_argument_ = false;  // then an OutOfMemoryError is pending
  std::array<jobject, 16> locals_{};
  std::size_t local_count_ = 0;
};

}  // namespace varve::java
