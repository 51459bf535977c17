#include "base/out_of_memory.h"

#include <kj/exception.h>
#include <unistd.h>

#include <string_view>
#include <tuple>

namespace varve {

// A program can throw the type OVERLOADED too, so the place counts. KJ gives no line to the
// exception that it makes of a std::bad_alloc. MallocMessageBuilder reports a failed calloc().
bool is_lack_of_memory(const kj::Exception& thrown) {
  return thrown.getType() == kj::Exception::Type::OVERLOADED &&
         (thrown.getLine() < 0 ||
          std::string_view(thrown.getFile()).ends_with("capnp/message.c++"));
}

bool is_lack_of_memory(const std::exception& thrown) {
  if (const auto* of_kj = dynamic_cast<const kj::Exception*>(&thrown))
    return is_lack_of_memory(*of_kj);
  return dynamic_cast<const std::bad_alloc*>(&thrown) != nullptr;
}

kj::Exception lack_of_memory_for_kj() {
  return {kj::Exception::Type::OVERLOADED, "(unknown)", -1, kj::str("std::bad_alloc")};
}

const char* text_of_exception(const std::exception& thrown) {
  return is_lack_of_memory(thrown) ? kOutOfMemory : thrown.what();
}

Error load_lacks_memory() {
  return {ErrorCode::kRefused, kOutOfMemory};
}

Result<void> step_of_load(const std::function<Result<void>()>& step) {
  try {
    return step();
  } catch (const std::exception& thrown) {
    if (!is_lack_of_memory(thrown)) throw;
    return fail(load_lacks_memory());
  }
}

void say_out_of_memory() {
  constexpr std::string_view kLine =
      "varve: out of memory; nothing is lost: restart this process with more memory\n";
  std::ignore = ::write(STDERR_FILENO, kLine.data(), kLine.size());
}

void say_out_of_memory_at_terminate() {
  static const std::terminate_handler before = std::set_terminate([] {
    try {
      if (std::current_exception()) throw;
    } catch (const std::exception& thrown) {
      if (is_lack_of_memory(thrown)) say_out_of_memory();
    } catch (...) {  // NOLINT(bugprone-empty-catch): the other handler reports it
    }
    before();
  });
}

}  // namespace varve
