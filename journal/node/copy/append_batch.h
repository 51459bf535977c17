// Appends of one writer, each continuing the one before. They are stored as one request with one
// sync, and each gets its own answer.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <cstdint>
#include <vector>

#include "journal/node/copy/append_request.h"

namespace varve {

class AppendBatch {
 public:
  using Answer = kj::Own<kj::PromiseFulfiller<StoreAnswer>>;

  // True when `next` continues this batch. An empty batch is continued by every request.
  bool is_continued_by(const AppendRequest& next) const;
  // Precondition: is_continued_by(append).
  void add(AppendRequest append, Answer answer);

  // All appends as one request.
  const AppendRequest& request() const { return request_; }

  // Answers each append. Of what is stored an append is told its own part only (protocol R17).
  // Precondition: not answered yet.
  void answer(const StoreAnswer& answer);

 private:
  struct Part {
    LogPosition end;
    Answer answer;
  };

  AppendRequest request_;
  std::vector<Part> parts_;
};

}  // namespace varve
