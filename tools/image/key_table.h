// The keys of a section's records, in bounded memory. When they do not fit, they are divided into
// shares by their digests, and the caller does its work once for each share.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/image/image_section.h"

namespace varve {

class KeyTable {
 public:
  struct Entry {
    Digest key;
    Digest record;
    RecordPlace place;
    bool taken = false;
  };

  // `key`: nullptr when the whole record is its own key.
  static Digest digest_of_key(const KeyFields* key, Bytes record);

  KeyTable(std::uint64_t records, std::uint64_t bytes_max);

  // Empties the table for the first share, or for the next one. False: there is no more.
  bool next_share();
  bool is_in_share(Digest key) const { return key.low % shares_ + 1 == share_; }
  // Takes the records whose keys are in the share. `only`: as for ImageSection::each().
  Task<Result<void>> fill(ImageSection& section, const KeyFields* key,
                          const RecordSet* only = nullptr);

  bool contains(Digest key) const;
  // The first record with this key that was not taken before; nullptr: there is none.
  const Entry* take(Digest key);
  // Takes the first record of each key.
  void take_each_key();
  // The records that were not taken, in the order of the file. Nothing can be found afterwards.
  const std::vector<Entry>& rest();

 private:
  std::uint64_t shares_;
  std::uint64_t share_ = 0;     // from 1
  std::vector<Entry> entries_;  // by key, then by place
};

}  // namespace varve
