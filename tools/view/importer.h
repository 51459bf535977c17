// Turns the entries of an export into files.
//
// Threads: the event loop's.
// Errors:  the entries are not trusted. Each error is final.
#pragma once

#include <kj/memory.h>

#include "base/result.h"
#include "base/workers.h"
#include "library/json/element.h"
#include "tools/view/new_files.h"

namespace varve {

class Importer {
 public:
  virtual ~Importer() noexcept(false) {}

  virtual Task<Result<void>> begin(const Element& head) = 0;
  // An entry between the first and the last one.
  virtual Task<Result<void>> take(const Element& entry) = 0;
  // Syncs the files. Returns the digest that the last entry of an export of them would have.
  virtual Task<Result<Digest>> finish() = 0;
  // Reads the finished files back, before they get their names.
  virtual Task<Result<void>> check(Workers& /*workers*/) { co_return ok(); }
};

}  // namespace varve
