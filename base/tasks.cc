#include "base/tasks.h"

#include <cstdlib>

#include "base/out_of_memory.h"

namespace varve {

void task_failed(kj::Exception&& exception) {
  CHECK(is_lack_of_memory(exception), exception.getDescription().cStr());
  say_out_of_memory();
  std::abort();
}

}  // namespace varve
