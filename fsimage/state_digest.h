// The digest of a state: of its records alone, whatever chunks they stand in and however these are
// stored. Replicas that have applied the same transactions have the same one.
//
// It is made of sums, so the chunks may be added in any order.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "fsimage/image_directory.h"
#include "varve/image.h"

namespace varve {

class StateDigest {
 public:
  struct Sum {
    std::uint64_t records = 0;
    std::uint64_t low = 0;
    std::uint64_t high = 0;
  };
  // Of the records of one chunk, as they stand in it before compression. They must be well formed.
  static Sum sum_of(Bytes records);

  void add(const SectionInfo& section, const Sum& chunk);
  Digest finish() const;
  // Equal also for two programs that give their sections other ids.
  std::vector<SectionDigest> sections() const;

 private:
  std::map<std::uint32_t, Sum> sections_;  // that have records
  std::map<std::uint32_t, std::string> names_;
};

// Of the state that `declare` gives. It costs what an image costs, without compression and disk.
Task<Result<StateDigest>> digest_state(Seams seams, std::function<void(ImageSink&)> declare,
                                       Pace pace);
// Of the state in an image. It reads the whole image.
Task<Result<StateDigest>> digest_image(ImageDirectory& images, TxId txid);

}  // namespace varve
