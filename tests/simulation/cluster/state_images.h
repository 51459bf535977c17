// The images of a resource manager in a simulated cluster. A state is the digest that all its
// transactions fold to, so an image is one record.
//
// Threads: the event loop's. The journal outlives it.
#pragma once

#include <kj/memory.h>

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/open/host_images.h"

namespace varve {

struct StateImage {
  LogPosition position;
  Digest state;
};

class StateImages {
 public:
  // In `directory`, and on the members of `journal`. Sends what an earlier life has left unsent.
  static Task<Result<kj::Own<StateImages>>> open(Seams seams, std::string directory,
                                                 const Journal& journal, std::string name);
  StateImages(const Journal& journal, kj::Own<HostImages> images)
      : journal_(journal), images_(kj::mv(images)) {}

  Task<Result<void>> save(StateImage image);
  // The newest that a reader can go on from; it is fetched when there is none here. kNotFound: no
  // member gives one now.
  Task<Result<StateImage>> load();

 private:
  Task<Result<StateImage>> load_from_here();

  const Journal& journal_;
  kj::Own<HostImages> images_;
};

}  // namespace varve
