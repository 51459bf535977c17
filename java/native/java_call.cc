#include "java/native/java_call.h"

#include <pthread.h>

#include <utility>

#include "base/check.h"
#include "java/native/native_methods.h"

namespace varve::java {
namespace {

// Of a thread that this library has attached.
struct Attachment {
  ~Attachment() {
    if (vm != nullptr) vm->DetachCurrentThread();
  }

  JavaVM* vm = nullptr;
  bool has_class_loader = false;
};

thread_local Attachment attachment;
thread_local Inside inside_now = Inside::kNothing;

// Null: the JVM has no memory for the thread, or it has ended.
JNIEnv* env_of_this_thread(JavaVM* vm) {
  void* env = nullptr;
  if (vm->GetEnv(&env, JNI_VERSION_1_8) == JNI_OK) return static_cast<JNIEnv*>(env);
  std::array<char, 16> name{};
  ::pthread_getname_np(::pthread_self(), name.data(), name.size());
  JavaVMAttachArgs arguments{.version = JNI_VERSION_1_8, .name = name.data(), .group = nullptr};
  if (vm->AttachCurrentThreadAsDaemon(&env, &arguments) != JNI_OK) return nullptr;
  attachment.vm = vm;
  return static_cast<JNIEnv*>(env);
}

}  // namespace

JavaObject::JavaObject(JNIEnv* env, jobject object) : object_(env->NewGlobalRef(object)) {
  env->GetJavaVM(&vm_);
}

JavaObject::~JavaObject() {
  if (JNIEnv* env = env_of_this_thread(vm_)) env->DeleteGlobalRef(object_);
}

Inside this_thread_is_inside() {
  return inside_now;
}

JavaCall::JavaCall(const JavaObject& peer, Inside inside)
    : env_(env_of_this_thread(peer.vm())),
      peer_(peer.get()),
      before_(std::exchange(inside_now, inside)) {
  // Each thread of Varve works for one replica or client only.
  if (attachment.vm != nullptr && !attachment.has_class_loader)
    attachment.has_class_loader = invoke({"adoptThread", "()V"}).has_value();
}

JavaCall::~JavaCall() {
  while (local_count_ > 0) env_->DeleteLocalRef(locals_.at(--local_count_));
  inside_now = before_;
}

std::string JavaCall::bytes_of(jobject array) const {
  return array == nullptr ? "" : from_java(env_, static_cast<jbyteArray>(array));
}

SharedObject JavaCall::keep(jobject object) const {
  return object == nullptr ? nullptr : std::make_shared<const JavaObject>(env_, object);
}

jvalue JavaCall::value_of(std::string_view bytes) {
  jobject array = lacks_argument_ ? nullptr : own(to_java(env_, bytes));
  lacks_argument_ = array == nullptr;
  return {.l = array};
}

jvalue JavaCall::value_of(std::span<char> memory) {
  const auto size = static_cast<jlong>(memory.size());
  jobject buffer = lacks_argument_ ? nullptr : own(env_->NewDirectByteBuffer(memory.data(), size));
  lacks_argument_ = buffer == nullptr;
  return {.l = buffer};
}

Result<jobject> JavaCall::invoke_with(const JavaMethod& method, const jvalue* values) {
  jobject result = std::exchange(lacks_argument_, false) ? nullptr : call(method, values);
  if (env_->ExceptionCheck() == JNI_TRUE) return fail(take_exception());
  return result;
}

jobject JavaCall::call(const JavaMethod& method, const jvalue* values) {
  jmethodID id = method.id;
  if (id == nullptr) {
    jclass type = env_->GetObjectClass(peer_);
    method.id = id = env_->GetMethodID(type, method.name, method.signature.data());
    env_->DeleteLocalRef(type);
    if (id == nullptr) return nullptr;
  }
  if (!method.signature.ends_with('V')) return own(env_->CallObjectMethodA(peer_, id, values));
  env_->CallVoidMethodA(peer_, id, values);
  return nullptr;
}

Error JavaCall::take_exception() {
  exception_ = own(env_->ExceptionOccurred());
  const jvalue thrown = value_of(exception_);
  env_->ExceptionClear();
  jobject lack = call({"lackOfMemoryIn", "(Ljava/lang/Throwable;)Ljava/lang/Throwable;"}, &thrown);
  lacks_memory_ = lack != nullptr || env_->ExceptionCheck() == JNI_TRUE;
  env_->ExceptionClear();
  jobject text = call({"describe", "(Ljava/lang/Throwable;)[B"}, &thrown);
  if (env_->ExceptionCheck() == JNI_FALSE) return Error(ErrorCode::kRefused, bytes_of(text));
  env_->ExceptionClear();
  return {ErrorCode::kRefused,
          lacks_memory_ ? "java.lang.OutOfMemoryError" : "an exception that cannot be printed"};
}

jobject JavaCall::own(jobject local) {
  if (local == nullptr) return nullptr;
  CHECK(local_count_ < locals_.size(), local_count_);
  return locals_.at(local_count_++) = local;
}

}  // namespace varve::java
