// A damaged sector in a file of the journal, and its good bytes, to put it right again.
#pragma once

#include <string>
#include <vector>

#include "tests/support/sim/sim_disk.h"

namespace varve {

enum class Rot : std::uint8_t { kBit, kZeroed };

class RottenSector {
 public:
  RottenSector(SimDisk& disk, std::string path, std::uint64_t offset, Rot rot = Rot::kBit);

  const std::string& path() const { return path_; }
  std::uint64_t offset() const { return offset_; }

  // The damage stands in some file of `directory`. Files that were moved aside do not count.
  bool still_there(const std::string& directory) const;
  // Puts the sector right wherever the damage still stands in `directory`: a power loss may have
  // undone a rename.
  void put_right(const std::string& directory);

 private:
  std::vector<std::byte> sector_in(const std::string& path) const;  // empty: there is none

  SimDisk& disk_;
  const std::string path_;
  const std::uint64_t offset_;
  std::vector<std::byte> good_;
  std::vector<std::byte> rotten_;
};

// Paths of the files in `directory` that are not empty.
std::vector<std::string> files_in(const SimDisk& disk, const std::string& directory);

}  // namespace varve
