// Writes frames into staged segment files. A frame that opens a segment begins the next file.
//
// Threads: the event loop's.
// Durable: the content of all files, when close() resolves.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "editlog/segment/segment_contents.h"
#include "tools/repair/file_swap.h"

namespace varve {

class SegmentOutput {
 public:
  // A segment that ends above `committed` stays in progress.
  SegmentOutput(FileSwap& swap, Random& random, std::string folder, TxId committed)
      : swap_(swap), random_(random), folder_(std::move(folder)), committed_(committed) {}
  ~SegmentOutput() noexcept {}

  // Precondition: the frames chain, and only the first one may open a segment.
  Task<Result<void>> add(std::vector<FramePtr> frames);
  // Ends the file, if one is open. The newest segment of a log stays in progress.
  enum class Newest : bool { kNo, kYes };
  Task<Result<void>> close(Newest newest);

 private:
  FileSwap& swap_;
  Random& random_;
  std::string folder_;
  TxId committed_;
  kj::Own<File> file_;
  std::optional<SegmentContents> contents_;
};

}  // namespace varve
