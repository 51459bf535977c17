// Makes each thread say "out of memory" when memory runs out, whatever was thrown for it.
#pragma once

#include <exception>
#include <functional>
#include <new>
#include <string>
#include <utility>

#include "varve/error.h"

namespace kj {
class Exception;
}  // namespace kj

namespace varve {

inline constexpr const char* kOutOfMemory = "out of memory";

// For the binding of a language that has a heap of its own.
class OutOfMemory final : public std::bad_alloc {
 public:
  explicit OutOfMemory(std::string text) : text_(std::move(text)) {}
  const char* what() const noexcept override { return text_.c_str(); }

 private:
  std::string text_;
};

// These judge by the type, because the text of an exception can quote a client.
bool is_lack_of_memory(const std::exception& thrown);
bool is_lack_of_memory(const kj::Exception& thrown);

// What KJ makes of a std::bad_alloc, because a promise can carry no other type.
kj::Exception lack_of_memory_for_kj();

// As what(). It allocates nothing.
const char* text_of_exception(const std::exception& thrown);

// The code is kRefused, because the image is sound, and the load may be tried again.
Error load_lacks_memory();
// Runs a step of the load of an image. A lack of memory gives load_lacks_memory().
Result<void> step_of_load(const std::function<Result<void>()>& step);

// Writes one line to standard error, before the process ends. It allocates nothing.
void say_out_of_memory();

// From now on std::terminate() says that line if memory is its cause. It then calls the handler
// that it had. A second call does nothing.
void say_out_of_memory_at_terminate();

}  // namespace varve
